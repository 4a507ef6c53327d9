import Expressions
import Values

/// The functions of `citext` that search a text whatever the case of its letters.
extension FunctionLibrary {
  mutating func defineCaselessFunctions() {
    let orders: [(Routine, @Sendable (Int, [Datum]) -> Datum)] = [
      ("citext_cmp", { order, _ in .int4(Int32(order)) }), ("citext_smaller", { $1[$0 < 0 ? 0 : 1] }),
      ("citext_larger", { $1[$0 > 0 ? 0 : 1] }),
    ]
    for (routine, result) in orders {
      typed(routine) { (values, types, _) throws(SQLError) in
        let type = types.first(where: \.kind.hasCollation) ?? SQLType(.citext)
        return result(Datum.compare(try values.argument(0), try values.argument(1), as: type), values)
      }
    }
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
    general("citext_strpos") { (arguments, context) throws(SQLError) in
      let wanted = try folded(try arguments.argument(1), context)
      if wanted.isEmpty { return .int4(1) }
      return .int4(Int32(clamping: (Needle(wanted).first(in: try folded(arguments[0], context), from: 0) ?? -1) + 1))
    }
    general("citext_replace") { (arguments, context) throws(SQLError) in
      .text(try joined(try caselessParts(arguments, context), separator: try arguments.argument(2).string()))
    }
    general("citext_split_part") { (arguments, context) throws(SQLError) in
      let (parts, place) = (try caselessParts(arguments, context), try arguments.argument(2).int4() - 1)
      return parts.indices.contains(place) ? .text(parts[place]) : .null
    }
    general("citext_translate") { (arguments, context) throws(SQLError) in
      let (translate, from) = (try builtIn(878), try arguments.argument(1).string())
      let lower = try translate.call(
        [arguments[0], .text(lowercase(from, context.letters)), try arguments.argument(2)], types: [], context)
      return try translate.call([lower, .text(uppercase(from, context.letters)), arguments[2]], types: [], context)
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

private func folded(_ text: Datum, _ context: EvaluationContext) throws(SQLError) -> Scalars {
  (context.letters == .ascii ? try text.string().asciiLowercased : try text.string().caseFolded).scalars
}

/// What stands in the first text between the occurrences of the second.
private func caselessParts(_ arguments: [Datum], _ context: EvaluationContext) throws(SQLError) -> [String] {
  let (text, separator) = (try arguments.argument(0).string(), try folded(try arguments.argument(1), context))
  if separator.isEmpty { return [text] }
  let (scalars, lower, needle) = (text.scalars, try folded(arguments[0], context), Needle(separator))
  var (parts, start): ([String], Int) = ([], 0)
  while let match = needle.first(in: lower, from: start) {
    parts.append(String(scalars: scalars[start..<match]))
    start = match + separator.count
  }
  return parts + [String(scalars: scalars[start...])]
}
