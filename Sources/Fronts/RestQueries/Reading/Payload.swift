import Values

/// The body of a write or a call, as JSON for `json_to_recordset`.
struct Payload {
  struct Group {
    var names: [String]
    /// An array of objects. A call has its body as it came.
    var json: [UInt8]
  }

  /// Each needs an INSERT of its own, where a missing name stands for the default.
  private(set) var groups: [Group] = []

  private static let groupsMax = 64
  /// As many as a table has columns.
  private static let namesMax = 1_600

  init(_ body: [UInt8], for shape: Shape, usesDefaults: Bool) throws(RestError) {
    var bytes = body.starts(with: [0xef, 0xbb, 0xbf]) ? Array(body.dropFirst(3)) : body
    if bytes.isEmpty, shape.target.isFunction { bytes = Array("{}".utf8) }
    let document: JSONValue
    do { document = try JSONValue.parse(utf8: bytes) } catch {
      throw RestError(400, "PGRST102", "Empty or invalid json", details: error.detail ?? error.message)
    }
    if shape.target.isFunction {
      groups = [Group(names: try Self.names(of: document, unless: shape.columns), json: bytes)]
      return
    }
    var objects = [document]
    if case .array(let elements) = document {
      objects = elements
    } else {
      bytes = [UInt8(ascii: "[")] + bytes + [UInt8(ascii: "]")]
    }
    guard objects.allSatisfy({ if case .object = $0 { true } else { false } }) else {
      throw RestError(400, "PGRST102", "the body must be an object, or an array of objects")
    }
    guard shape.method != .patch || objects.count == 1 else {
      throw RestError(400, "PGRST102", "the body of PATCH must be one object")
    }
    let names = try Self.names(of: objects.first ?? .null, unless: shape.columns)
    if shape.columns == nil {
      for object in objects where try Self.names(of: object) != names {
        throw RestError(400, "PGRST102", "All object keys must match")
      }
    }
    groups = [Group(names: names, json: bytes)]
    if usesDefaults, shape.columns != nil, !objects.isEmpty { try divide(objects, names) }
  }

  /// In order, and each once.
  private static func names(of value: JSONValue, unless listed: [String]? = nil) throws(RestError) -> [String] {
    if let listed { return distinct(listed) }
    guard case .object(let members) = value else { return [] }
    guard members.count <= namesMax else { throw .limit("an object of the body has more than \(namesMax) names") }
    return distinct(members.map(\.name))
  }

  private static func distinct(_ names: [String]) -> [String] {
    let sorted = names.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    return sorted.indices.filter { $0 == 0 || !sorted[$0].utf8.elementsEqual(sorted[$0 - 1].utf8) }.map { sorted[$0] }
  }

  private mutating func divide(_ objects: [JSONValue], _ wanted: [String]) throws(RestError) {
    var parts: [(names: [String], objects: [JSONValue])] = []
    let allowed = Set(wanted)
    for object in objects {
      let names = try Self.names(of: object).filter(allowed.contains)
      if let place = parts.firstIndex(where: { $0.names == names }) {
        parts[place].objects.append(object)
        continue
      }
      guard parts.count < Self.groupsMax else {
        throw .limit("with missing=default, the objects have more than \(Self.groupsMax) different sets of names")
      }
      parts.append((names, [object]))
    }
    groups = parts.map { Group(names: $0.names, json: Array(JSONValue.array($0.objects).description.utf8)) }
  }
}
