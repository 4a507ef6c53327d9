import Expressions
import Values

/// The functions of `citext` that search a text whatever the case of its letters.
extension FunctionLibrary {
  mutating func defineCaselessFunctions() {
    binary("citext_cmp") { a, b in .int4(Int32(Datum.compare(a, b, as: SQLType(.citext)))) }
    binary("citext_smaller") { a, b in Datum.compare(a, b, as: SQLType(.citext)) < 0 ? a : b }
    binary("citext_larger") { a, b in Datum.compare(a, b, as: SQLType(.citext)) > 0 ? a : b }
    // Each is the function of `pg_catalog` that takes flags.
    let withFlags: [(name: String, id: UInt32)] = [
      ("regexp_match", 3397), ("regexp_replace", 2285), ("regexp_split_to_array", 2768),
    ]
    for (name, id) in withFlags {
      general(Routine(name: "citext_\(name)")) { (arguments, context) throws(SQLError) in
        let function = try builtIn(id)
        return try function.call(try ignoringCase(arguments, for: function), types: [], context)
      }
    }
    for (name, id) in [("regexp_matches", UInt32(2764)), ("regexp_split_to_table", 2766)] {
      define(
        Routine(name: "citext_\(name)"),
        .rows { (arguments, _, context) throws(SQLError) in
          let function = try builtIn(id)
          return try function.rows(try ignoringCase(arguments, for: function), types: [], context)
        })
    }
    binary("citext_strpos") { (a, b) throws(SQLError) in
      let wanted = try b.string().caseFolded.scalars
      if wanted.isEmpty { return .int4(1) }
      return .int4(Int32(clamping: (Needle(wanted).first(in: try a.string().caseFolded.scalars, from: 0) ?? -1) + 1))
    }
    general("citext_replace") { (arguments, _) throws(SQLError) in
      .text(try joined(try caselessParts(arguments), separator: try arguments.argument(2).string()))
    }
    general("citext_split_part") { (arguments, _) throws(SQLError) in
      let (parts, place) = (try caselessParts(arguments), try arguments.argument(2).int4() - 1)
      return parts.indices.contains(place) ? .text(parts[place]) : .null
    }
    general("citext_translate") { (arguments, context) throws(SQLError) in
      let (translate, from) = (try builtIn(878), try arguments.argument(1).string())
      let lower = try translate.call(
        [arguments[0], .text(lowercase(from)), try arguments.argument(2)], types: [], context)
      return try translate.call([lower, .text(uppercase(from)), arguments[2]], types: [], context)
    }
  }
}

private func builtIn(_ id: UInt32) throws(SQLError) -> BuiltinFunction {
  guard let function = FunctionCatalog.function(FunctionID(id)) else { throw .unknownFunction(FunctionID(id)) }
  return function
}

/// With the flag `i`, unless `c` is among the flags.
private func ignoringCase(_ arguments: [Datum], for function: BuiltinFunction) throws(SQLError) -> [Datum] {
  let place = function.argumentTypes.count - 1
  let flags = arguments.count > place ? try arguments[place].string() : ""
  return arguments.prefix(place) + [.text(flags.utf8.contains(UInt8(ascii: "c")) ? flags : flags + "i")]
}

/// What stands in the first text between the occurrences of the second.
private func caselessParts(_ arguments: [Datum]) throws(SQLError) -> [String] {
  let (text, separator) = (try arguments.argument(0).string(), try arguments.argument(1).string().caseFolded.scalars)
  if separator.isEmpty { return [text] }
  let (scalars, folded, needle) = (text.scalars, text.caseFolded.scalars, Needle(separator))
  var (parts, start): ([String], Int) = ([], 0)
  while let match = needle.first(in: folded, from: start) {
    parts.append(String(scalars: scalars[start..<match]))
    start = match + separator.count
  }
  return parts + [String(scalars: scalars[start...])]
}
