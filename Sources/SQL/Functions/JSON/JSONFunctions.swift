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

  /// `->` and `->>`, by name and by index, for both types.
  private mutating func defineJSONAccess() {
    for type in ["json", "jsonb"] {
      for noun in ["object_field", "array_element"] {
        binary(Routine(name: "\(type)_\(noun)")) { (a, b) throws(SQLError) -> Datum in try member(of: a, b) ?? .null }
        binary(Routine(name: "\(type)_\(noun)_text")) { (a, b) throws(SQLError) -> Datum in
          try plainText(try member(of: a, b))
        }
      }
      // `#>` and `#>>` are these functions too.
      binary(Routine(name: "\(type)_extract_path")) { (a, b) throws(SQLError) -> Datum in
        try pathSteps(b).flatMap { (steps) throws(SQLError) in try element(of: a, steps) } ?? .null
      }
      binary(Routine(name: "\(type)_extract_path_text")) { (a, b) throws(SQLError) -> Datum in
        try plainText(try pathSteps(b).flatMap { (steps) throws(SQLError) in try element(of: a, steps) })
      }
    }
  }

  private mutating func defineJSONBOperators() {
    binary("jsonb_contains") {
      (a, b) throws(SQLError) -> Datum in
      .bool(contains(try JSONValue.parse(try a.jsonText()), try JSONValue.parse(try b.jsonText()), isTop: true))
    }
    binary("jsonb_contained") {
      (a, b) throws(SQLError) -> Datum in
      .bool(contains(try JSONValue.parse(try b.jsonText()), try JSONValue.parse(try a.jsonText()), isTop: true))
    }
    binary("jsonb_exists") {
      (a, b) throws(SQLError) -> Datum in
      .bool(try JSONValue.parse(try a.jsonText()).has(try b.string()))
    }
    for (name, isAll) in [("jsonb_exists_any", false), ("jsonb_exists_all", true)] {
      binary(Routine(name: name)) {
        (a, b) throws(SQLError) -> Datum in
        let value = try JSONValue.parse(try a.jsonText())
        for element in try b.array().elements where !element.isNull {
          if value.has(try element.string()) != isAll { return .bool(!isAll) }
        }
        return .bool(isAll)
      }
    }
    binary("jsonb_concat") {
      (a, b) throws(SQLError) -> Datum in
      let (x, y) = (try JSONValue.parse(try a.jsonText()), try JSONValue.parse(try b.jsonText()))
      if case .object(let first) = x, case .object(let second) = y { return try canonical(.object(first + second)) }
      func elements(_ value: JSONValue) -> [JSONValue] {
        if case .array(let elements) = value { elements } else { [value] }
      }
      return try canonical(.array(elements(x) + elements(y)))
    }
    binary("jsonb_delete") { (a, b) throws(SQLError) -> Datum in try removing([b], from: a) }
    binary("jsonb_delete_array") { (a, b) throws(SQLError) -> Datum in try removing(try b.flatElements(), from: a) }
    binary("jsonb_delete_idx") {
      (a, b) throws(SQLError) -> Datum in
      switch try JSONValue.parse(try a.jsonText()) {
      case .array(var elements):
        let given = try b.int4()
        let index = given < 0 ? given + elements.count : given
        if elements.indices.contains(index) { elements.remove(at: index) }
        return try canonical(.array(elements))
      case .object: throw SQLError(.invalidParameterValue, "cannot delete from object using integer index")
      default: throw SQLError(.invalidParameterValue, "cannot delete from scalar")
      }
    }
  }

  private mutating func defineJSONInspection() {
    unary("json_typeof", "jsonb_typeof") { (a) throws(SQLError) -> Datum in
      .text(JSONText.typeName(of: try a.jsonText()))
    }
    unary("json_array_length", "jsonb_array_length") { (a) throws(SQLError) -> Datum in
      if let elements = try JSONText.elements(of: try a.jsonText()) { return .int4(Int32(clamping: elements.count)) }
      let kind = JSONText.typeName(of: try a.jsonText()) == "object" ? "non-array" : "scalar"
      throw SQLError(.invalidParameterValue, "cannot get array length of a \(kind)")
    }
    unary("json_strip_nulls") { (a) throws(SQLError) -> Datum in
      .json(compactJSON(try JSONValue.parse(try a.jsonText()).withoutNullMembers))
    }
    unary("jsonb_strip_nulls") { (a) throws(SQLError) -> Datum in
      try canonical(try JSONValue.parse(try a.jsonText()).withoutNullMembers)
    }
    unary("jsonb_pretty") { (a) throws(SQLError) -> Datum in
      .text(prettyJSON(try JSONValue.parse(try a.jsonText()), indent: 0))
    }
  }
}

func datum(_ value: JSONValue, _ type: TypeKind) -> Datum {
  type == .json ? .json(value.description) : .jsonb(value.description)
}

func canonical(_ value: JSONValue) throws(SQLError) -> Datum { .jsonb(try JSONB.canonical(value).description) }

extension Datum {
  /// - Throws: 2202E for an array of several dimensions.
  func flatElements() throws(SQLError) -> [Datum] {
    let array = try array()
    guard array.dimensions.count <= 1 else { throw SQLError(.arraySubscriptError, "wrong number of array subscripts") }
    return array.elements
  }
}

/// Without the members of these names, or the elements that are these texts.
private func removing(_ names: [Datum], from value: Datum) throws(SQLError) -> Datum {
  var removed: Set<[UInt8]> = []
  for name in names where !name.isNull { removed.insert(Array(try name.string().utf8)) }
  switch try JSONValue.parse(try value.jsonText()) {
  case .object(let members): return try canonical(.object(members.filter { !removed.contains(Array($0.name.utf8)) }))
  case .array(let elements):
    return try canonical(
      .array(elements.filter { if case .string(let text) = $0 { !removed.contains(Array(text.utf8)) } else { true } }))
  default: throw SQLError(.invalidParameterValue, "cannot delete from scalar")
  }
}

/// The part of a value that a name or a place leads to. `json` keeps it as it is written.
private func member(of value: Datum, _ key: Datum) throws(SQLError) -> Datum? {
  if case .json(let text) = value, Rule.jsonStaysAsWritten.holds {
    let step: JSONText.Step = if case .text(let name) = key { .name(name) } else { .index(try key.int4()) }
    return try JSONText.part(of: text, at: step).map { .json($0) }
  }
  let parsed = try JSONValue.parse(try value.jsonText())
  // A scalar that stands by itself is like an array of one, here as in PostgreSQL.
  let isAlone =
    switch parsed {
    case .object, .array: false
    default: true
    }
  let values = isAlone ? JSONValue.array([parsed]) : parsed
  let found = if case .text(let name) = key { parsed[name] } else { values[try key.int4()] }
  return found.map { datum($0, .jsonb) }
}

private func element(of value: Datum, _ path: [String]) throws(SQLError) -> Datum? {
  if case .json(let text) = value { return try JSONText.part(of: text, path: path).map { .json($0) } }
  return try JSONValue.parse(try value.jsonText())[path: path].map { datum($0, .jsonb) }
}

/// `->>`: a string without its quotes, NULL for JSON's null, and other values as they are.
func plainText(_ value: Datum?) throws(SQLError) -> Datum {
  guard let text = try value?.jsonText() else { return .null }
  switch text.utf8.first {
  case UInt8(ascii: "\""), UInt8(ascii: "n"): return try JSONValue.parse(text).textValue.map { .text($0) } ?? .null
  default: return .text(text)
  }
}

/// The steps of a path, an array of texts; nil if one of them is NULL, which leads nowhere.
private func pathSteps(_ path: Datum) throws(SQLError) -> [String]? {
  var steps: [String] = []
  for element in try path.array().elements {
    if element.isNull { return nil }
    steps.append(try element.string())
  }
  return steps
}

/// jsonb containment (PostgreSQL manual, 8.14.3).
private func contains(_ a: JSONValue, _ b: JSONValue, isTop: Bool) -> Bool {
  switch (a, b) {
  case (.object(let members), .object(let wanted)):
    let byName = Dictionary(members.map { (Array($0.name.utf8), $0.value) }, uniquingKeysWith: { $1 })
    return wanted.allSatisfy { member in
      byName[Array(member.name.utf8)].map { contains($0, member.value, isTop: false) } ?? false
    }
  case (.array(let elements), .array(let wanted)):
    return wanted.allSatisfy { element in elements.contains { contains($0, element, isTop: false) } }
  // An array may hold a scalar that stands by itself, at the top only.
  case (.array(let elements), _) where isTop && !b.isObject:
    return elements.contains { contains($0, b, isTop: false) }
  case (.null, .null): return true
  case (.bool(let x), .bool(let y)): return x == y
  case (.number(let x), .number(let y)): return Numeric(x) == Numeric(y)
  case (.string(let x), .string(let y)): return equalBytes(x, y)
  default: return false
  }
}

extension JSONValue {
  fileprivate var isObject: Bool { if case .object = self { true } else { false } }

  fileprivate var withoutNullMembers: JSONValue {
    switch self {
    case .object(let members):
      .object(
        members.compactMap { member in
          if case .null = member.value { return nil }
          return Member(name: member.name, value: member.value.withoutNullMembers)
        })
    case .array(let elements): .array(elements.map(\.withoutNullMembers))
    default: self
    }
  }
}

/// Without blanks, as `json_strip_nulls` writes it.
func compactJSON(_ value: JSONValue) -> String {
  switch value {
  case .object(let members):
    "{" + members.map { quotedJSON($0.name) + ":" + compactJSON($0.value) }.joined(separator: ",") + "}"
  case .array(let elements): "[" + elements.map(compactJSON).joined(separator: ",") + "]"
  default: value.description
  }
}

private func prettyJSON(_ value: JSONValue, indent: Int) -> String {
  let inner = String(repeating: "    ", count: indent + 1)
  let outer = String(repeating: "    ", count: indent)
  switch value {
  case .object(let members):
    if members.isEmpty { return "{\n\(outer)}" }
    let lines = members.map { inner + quotedJSON($0.name) + ": " + prettyJSON($0.value, indent: indent + 1) }
    return "{\n" + lines.joined(separator: ",\n") + "\n\(outer)}"
  case .array(let elements):
    if elements.isEmpty { return "[\n\(outer)]" }
    return "[\n" + elements.map { inner + prettyJSON($0, indent: indent + 1) }.joined(separator: ",\n") + "\n\(outer)]"
  default: return value.description
  }
}

extension JSONValue {
  /// Whether a name is one of the members', or a text one of the elements, or the value itself.
  fileprivate func has(_ name: String) -> Bool {
    switch self {
    case .object(let members): members.contains { equalBytes($0.name, name) }
    case .array(let elements):
      elements.contains { if case .string(let text) = $0 { equalBytes(text, name) } else { false } }
    case .string(let text): equalBytes(text, name)
    case .null, .bool, .number: false
    }
  }
}
