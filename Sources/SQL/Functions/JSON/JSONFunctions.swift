import Expressions
import Mutants
import Values

extension FunctionLibrary {
  mutating func defineJSONFunctions() {
    defineJSONAccess()
    defineJSONBOperators()
    defineJSONInspection()
    defineJSONConstruction()
    defineJSONChanges()
    defineJSONRecords()
  }

  /// `->` and `->>`, by name and by index, and `#>` and `#>>`, for both types. `json` keeps a part as it is written.
  private mutating func defineJSONAccess() {
    for noun in ["object_field", "array_element", "extract_path"] {
      binary(Routine(name: "json_\(noun)")) { (a, b) throws(SQLError) in
        try writtenPart(of: a, b) ?? .null
      }
      binary(Routine(name: "json_\(noun)_text")) { (a, b) throws(SQLError) in
        try plainText(try writtenPart(of: a, b))
      }
      binary(Routine(name: "jsonb_\(noun)")) { (a, b) throws(SQLError) in
        try part(of: try a.document().root, b).map { Datum($0) } ?? .null
      }
      binary(Routine(name: "jsonb_\(noun)_text")) { (a, b) throws(SQLError) in
        try part(of: try a.document().root, b).map(Datum.init(plain:)) ?? .null
      }
    }
  }

  private mutating func defineJSONBOperators() {
    for (name, place) in [("jsonb_contains", 0), ("jsonb_contained", 1)] {
      general(Routine(name: name)) { (arguments, context) throws(SQLError) in
        let part = try arguments.argument(1 - place).document()
        // The search keeps a hash of each element of a long array in the part.
        var claim = try MemoryClaim(16 * part.byteCount)
        defer { claim.end() }
        var wasCanceled = false
        let isFound = try arguments.argument(place).document().contains(part) {
          wasCanceled = wasCanceled || context.isCanceled?() == true
          return wasCanceled
        }
        if wasCanceled { try context.checkCancellation() }
        return .bool(isFound)
      }
    }
    binary("jsonb_exists") { (a, b) throws(SQLError) in .bool(try a.document().has(try b.string())) }
    for (name, isAll) in [("jsonb_exists_any", false), ("jsonb_exists_all", true)] {
      binary(Routine(name: name)) { (a, b) throws(SQLError) in
        let document = try a.document()
        let names = try b.array().elements
        // No cancel stops this, so many names must not each search a long array.
        var strings: Set<ArraySlice<UInt8>>?
        var claim = MemoryClaim()
        if names.count > 64, document.root.kind == .array {
          try claim.cover(growing: document.root.count * MemoryLayout<ArraySlice<UInt8>>.stride)
          strings = Set(document.root.values.lazy.filter { $0.kind == .string }.map(\.utf8))
        }
        defer { claim.end() }
        for element in names where !element.isNull {
          let name = try element.string()
          let isFound = strings?.contains(ArraySlice(name.utf8)) ?? document.has(name)
          if isFound != isAll { return .bool(!isAll) }
        }
        return .bool(isAll)
      }
    }
    binary("jsonb_concat") { (a, b) throws(SQLError) in try concatenated(try a.document().root, try b.document().root) }
    binary("jsonb_delete") { (a, b) throws(SQLError) in try removing([b], from: a) }
    binary("jsonb_delete_array") { (a, b) throws(SQLError) in try removing(try b.flatElements(), from: a) }
    binary("jsonb_delete_idx") { (a, b) throws(SQLError) in
      let (root, given) = (try a.document().root, try b.int4())
      guard root.kind == .array else {
        let kind = root.kind == .object ? "object using integer index" : "scalar"
        throw SQLError(.invalidParameterValue, "cannot delete from \(kind)")
      }
      return try .document { builder in
        builder.begin(like: root)
        for (place, element) in root.values.enumerated() where place != (given < 0 ? given + root.count : given) {
          builder.add(element)
        }
        builder.end()
      }
    }
  }

  private mutating func defineJSONInspection() {
    unary("json_typeof") { (a) throws(SQLError) in .text(JSONText.typeName(of: try a.jsonText())) }
    unary("jsonb_typeof") { (a) throws(SQLError) in .text(try a.document().root.kind.name) }
    unary("json_array_length") { (a) throws(SQLError) in
      var count = 0
      if try JSONText.forEachElement(of: try a.jsonText(), { _ in count += 1 }) { return .int4(Int32(clamping: count)) }
      throw noLength(isObject: JSONText.typeName(of: try a.jsonText()) == "object")
    }
    unary("jsonb_array_length") { (a) throws(SQLError) in
      let root = try a.document().root
      guard root.kind == .array else { throw noLength(isObject: root.kind == .object) }
      return .int4(Int32(clamping: root.count))
    }
    unary("json_strip_nulls") { (a) throws(SQLError) in .json(try JSONText.withoutNullMembers(try a.jsonText())) }
    unary("jsonb_strip_nulls") { (a) throws(SQLError) in
      let root = try a.document().root
      return try .document { builder in builder.add(withoutNullMembers: root) }
    }
    binary(.id(FunctionID(3261).changedIn18.rawValue)) { (a, b) throws(SQLError) in
      .json(try JSONText.withoutNullMembers(try a.jsonText(), inArrays: try b.boolean()))
    }
    binary(.id(FunctionID(3262).changedIn18.rawValue)) { (a, b) throws(SQLError) in
      let root = try a.document().root
      let inArrays = try b.boolean()
      return try .document { builder in builder.add(withoutNullMembers: root, inArrays: inArrays) }
    }
    unary("jsonb_pretty") { (a) throws(SQLError) in
      var buffer = TextBuffer()
      try buffer.append(pretty: try a.document().root, indent: 0)
      return .text(buffer.text)
    }
  }
}

private func noLength(isObject: Bool) -> SQLError {
  SQLError(.invalidParameterValue, "cannot get array length of a \(isObject ? "non-array" : "scalar")")
}

extension JSONB.Kind {
  var name: String {
    switch self {
    case .null: "null"
    case .string: "string"
    case .number: "number"
    case .boolean: "boolean"
    case .array: "array"
    case .object: "object"
    }
  }
}

extension JSONB.Builder {
  /// An object for an object, and an array for any other value.
  mutating func begin(like part: JSONB.Part) { if part.kind == .object { beginObject() } else { beginArray() } }

  /// The elements or members of a container, without a container of their own.
  /// - Parameter isKept: gets an element, or the name of a member.
  mutating func add(entriesOf container: JSONB.Part, where isKept: (JSONB.Part) -> Bool = { _ in true }) {
    var names = container.names
    for value in container.values {
      let name = names.next()
      guard isKept(name ?? value) else { continue }
      if let name { add(name) }
      add(value)
    }
  }

  fileprivate mutating func add(withoutNullMembers part: JSONB.Part, inArrays: Bool = false) {
    guard part.isContainer else { return add(part) }
    begin(like: part)
    var names = part.names
    for value in part.values {
      let name = names.next()
      if value.kind == .null, name != nil || inArrays { continue }
      if let name { add(name) }
      add(withoutNullMembers: value, inArrays: inArrays)
    }
    end()
  }
}

extension Datum {
  init(_ part: JSONB.Part) { self = .jsonb(JSONB(part)) }
  /// As `->>` gives it.
  init(plain part: JSONB.Part) { self = part.plainText.map { .text($0) } ?? .null }

  static func document(_ build: (inout JSONB.Builder) throws(SQLError) -> Void) throws(SQLError) -> Datum {
    var builder = JSONB.Builder()
    try build(&builder)
    return .jsonb(try builder.finish())
  }

  /// All of a `json` or `jsonb`.
  func jsonTree() throws(SQLError) -> JSONValue {
    if case .jsonb(let document) = self { try document.tree() } else { try JSONValue.parse(try jsonText()) }
  }
}

extension Datum {
  /// - Throws: 2202E for an array of several dimensions.
  func flatElements() throws(SQLError) -> [Datum] {
    let array = try array()
    guard array.dimensions.count <= 1 else { throw SQLError(.arraySubscriptError, "wrong number of array subscripts") }
    return array.elements
  }
}

private func concatenated(_ a: JSONB.Part, _ b: JSONB.Part) throws(SQLError) -> Datum {
  let kind: JSONB.Kind = a.kind == .object && b.kind == .object ? .object : .array
  return try .document { builder in
    if kind == .object { builder.beginObject() } else { builder.beginArray() }
    for part in [a, b] { if part.kind == kind { builder.add(entriesOf: part) } else { builder.add(part) } }
    builder.end()
  }
}

/// Without the members of these names, or the elements that are these texts.
private func removing(_ names: [Datum], from value: Datum) throws(SQLError) -> Datum {
  let root = try value.document().root
  guard root.isContainer else { throw SQLError(.invalidParameterValue, "cannot delete from scalar") }
  var removed: Set<ArraySlice<UInt8>> = []
  for name in names where !name.isNull { removed.insert(ArraySlice(try name.string().utf8)) }
  return try .document { builder in
    builder.begin(like: root)
    builder.add(entriesOf: root) { $0.kind != .string || !removed.contains($0.utf8) }
    builder.end()
  }
}

/// The part of a `jsonb` that a name, an index or a path leads to.
private func part(of root: JSONB.Part, _ key: Datum) throws(SQLError) -> JSONB.Part? {
  switch key {
  case .text(let name): return root[name]
  case .array(let path):
    var current = root
    for step in path.elements {
      guard !step.isNull, let next = current[step: try step.string()] else { return nil }
      current = next
    }
    return current
  default:
    let index = try key.int4()
    // A scalar that stands by itself is like an array of one, here as in PostgreSQL.
    return root.isContainer ? root[index] : index == 0 || index == -1 ? root : nil
  }
}

/// The same of a `json`.
private func writtenPart(of value: Datum, _ key: Datum) throws(SQLError) -> Datum? {
  let text = try value.jsonText()
  guard Rule.jsonStaysAsWritten.holds else {
    return try part(of: try JSONB(parsing: text).root, key).map { .json($0.description) }
  }
  guard case .array(let path) = key else {
    let step: JSONText.Step = if case .text(let name) = key { .name(name) } else { .index(try key.int4()) }
    return try JSONText.part(of: text, at: step).map { .json($0) }
  }
  let steps = path.elements
  if steps.contains(where: \.isNull) { return nil }
  return try JSONText.part(of: text, path: steps.compactMap(\.optionalText)).map { .json($0) }
}

/// `->>` of a `json`: a string without its quotes, NULL for JSON's null, and other values as they are.
func plainText(_ value: Datum?) throws(SQLError) -> Datum {
  guard let text = try value?.jsonText() else { return .null }
  switch text.utf8.first {
  case UInt8(ascii: "\""), UInt8(ascii: "n"): return try JSONValue.parse(text).textValue.map { .text($0) } ?? .null
  default: return .text(text)
  }
}

/// Without blanks.
func compactJSON(_ value: JSONValue) -> String {
  switch value {
  case .object(let members):
    "{" + members.map { quotedJSON($0.name) + ":" + compactJSON($0.value) }.joined(separator: ",") + "}"
  case .array(let elements): "[" + elements.map(compactJSON).joined(separator: ",") + "]"
  default: value.description
  }
}

extension TextBuffer {
  fileprivate mutating func append(pretty part: JSONB.Part, indent: Int) throws(SQLError) {
    guard part.isContainer else {
      if let string = part.string { try append(quoting: string) } else { try append(part.description) }
      return
    }
    let inner = String.blanks(4 * (indent + 1))
    try append(part.kind == .object ? "{" : "[")
    var names = part.names
    for (place, value) in part.values.enumerated() {
      try append(place > 0 ? ",\n" : "\n")
      try append(inner)
      if let name = names.next() {
        try append(pretty: name, indent: 0)
        try append(": ")
      }
      try append(pretty: value, indent: indent + 1)
    }
    try append("\n" + String.blanks(4 * indent) + (part.kind == .object ? "}" : "]"))
  }
}
