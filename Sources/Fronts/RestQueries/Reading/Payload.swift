import Encodings
import Values

/// The body of a write or a call. It reads the text of one object at a time, as a tree of the whole would take thirty times its size.
struct Payload {
  /// For a write, an array of objects. A call has its body as it came.
  private(set) var json: ArraySlice<UInt8>
  private(set) var body = Shape.Body(form: .list)

  /// As many as a table has columns.
  private static let namesMax = 1_600

  init(_ bytes: [UInt8], for shape: Shape, usesDefaults: Bool) throws(RestError) {
    json = bytes.droppingByteOrderMark
    if json.isEmpty, shape.target.isFunction { json = Array("{}".utf8)[...] }
    guard let text = String(validating: json, as: UTF8.self) else {
      throw RestError(400, "PGRST102", "Empty or invalid json", details: "The body is not UTF-8.")
    }
    do throws(SQLError) {
      try JSONText.validate(text)
      if shape.target.isFunction {
        try readArguments(text, listed: shape.columns)
      } else {
        try readRows(text, for: shape, usesDefaults: usesDefaults)
      }
    } catch {
      if error.state == .programLimitExceeded { throw .limit(error.message) }
      if error.state == .outOfMemory { throw RestError(error) }
      if error.state == .invalidParameterValue { throw RestError(400, "PGRST102", error.message) }
      throw RestError(400, "PGRST102", "Empty or invalid json", details: error.detail ?? error.message)
    }
  }

  private mutating func readArguments(_ text: String, listed: [String]?) throws(SQLError) {
    var first: String?
    var count = 0
    let isArray = try JSONText.forEachElement(of: text) { element in
      first = first ?? element
      count += 1
    }
    if isArray && count == 0 || JSONText.typeName(of: text) == "null" { return }
    guard count <= 1, let names = try Self.names(of: first ?? text) else {
      body.form = .other
      return
    }
    body = Shape.Body(form: isArray ? .list : .object, names: listed.map(Self.distinct) ?? names)
  }

  private mutating func readRows(_ text: String, for shape: Shape, usesDefaults: Bool) throws(SQLError) {
    let listed = shape.columns.map(Self.distinct)
    let places = Dictionary(uniqueKeysWithValues: (listed ?? []).enumerated().map { (Array($1.utf8), $0) })
    var counts = [Int](repeating: 0, count: places.count)
    var first: [String]?
    var objectCount = 0
    func read(_ object: String) throws(SQLError) {
      guard let names = try Self.names(of: object) else {
        throw SQLError(.invalidParameterValue, "the body must be an object, or an array of objects")
      }
      first = first ?? names
      objectCount += 1
      guard listed != nil || names == first else {
        throw SQLError(.invalidParameterValue, "All object keys must match")
      }
      guard usesDefaults else { return }
      for name in names { if let place = places[Array(name.utf8)] { counts[place] += 1 } }
    }
    if try !JSONText.forEachElement(of: text, read) {
      try read(text)
      json = [UInt8(ascii: "[")] + json + [UInt8(ascii: "]")]
    }
    guard shape.method != .patch || objectCount == 1 else {
      throw SQLError(.invalidParameterValue, "the body of PATCH must be one object")
    }
    body.names = listed ?? first ?? []
    guard usesDefaults, let listed, objectCount > 0 else { return }
    body.names = zip(listed, counts).filter { $1 > 0 }.map(\.0)
    body.optionalNames = zip(listed, counts).filter { (1..<objectCount).contains($1) }.map(\.0)
  }

  /// In order, and each once. Nil for a value that is no object.
  private static func names(of object: String) throws(SQLError) -> [String]? {
    var names: [String] = []
    let isObject = try JSONText.forEachMember(of: object) { name, _ throws(SQLError) in
      guard names.count < namesMax else {
        throw SQLError(.programLimitExceeded, "an object of the body has more than \(namesMax) names")
      }
      names.append(name)
    }
    return isObject ? distinct(names) : nil
  }

  private static func distinct(_ names: [String]) -> [String] {
    let sorted = names.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    return sorted.indices.filter { $0 == 0 || !sorted[$0].utf8.elementsEqual(sorted[$0 - 1].utf8) }.map { sorted[$0] }
  }
}
