import Expressions
import SessionState
import Values

/// The form of an answer that a client asks for by the header `Accept`.
package struct MediaType: Equatable, Sendable {
  package enum Kind: Sendable { case json, object, csv, geoJSON }

  package var kind = Kind.json
  var dropsNulls = false

  /// Of those that Apus can write, it takes the one that the client weighs most (RFC 9110, section 12.5.1).
  package init(accepting header: String?) throws(RestError) {
    guard let header, !header.isEmpty, header != "application/json", header != "*/*" else { return }
    let choices = header.lowercased().split(separator: ",").map { choice in
      let parts = choice.split(separator: ";").map { String($0.filter { !$0.isWhitespace }) }
      let weight = parts.first { $0.hasPrefix("q=") }.flatMap { Double($0.dropFirst(2)) } ?? 1
      return (parts: parts, weight: weight, exactness: -(parts.first?.count { $0 == "*" } ?? 0))
    }
    let wanted = choices.filter { $0.weight > 0 }.sorted { ($0.weight, $0.exactness) > ($1.weight, $1.exactness) }
    for parts in wanted.map(\.parts) {
      switch parts.first {
      case "application/json", "application/*", "*/*", "application/vnd.pgrst.array+json": kind = .json
      case "application/vnd.pgrst.object+json", "application/vnd.pgrst.object": kind = .object
      case "text/csv": kind = .csv
      case "application/geo+json": kind = .geoJSON
      default: continue
      }
      dropsNulls = parts.contains("nulls=stripped")
      return
    }
    throw RestError(406, "PGRST107", "None of these media types are available: \(header.prefix(200))")
  }

  package var header: String {
    switch kind {
    case .json: "application/json; charset=utf-8"
    case .object: "application/vnd.pgrst.object+json; charset=utf-8"
    case .csv: "text/csv; charset=utf-8"
    case .geoJSON: "application/geo+json; charset=utf-8"
    }
  }
}

/// Writes the rows of a statement as the body of its answer.
package struct AnswerWriter: Sendable {
  private let statement: RestStatement
  private let media: MediaType
  private var body: [UInt8] = []
  private var context: EvaluationContext?
  package private(set) var rowCount = 0
  /// Of all rows, where the statement counts them.
  package private(set) var total: Int?

  package init(for statement: RestStatement, as media: MediaType) {
    self.statement = statement
    self.media = media
    body.reserveCapacity(512)
    if media.kind == .csv { body += statement.labels.map(Self.csvField).joined(separator: ",").utf8 }
    if media.kind == .geoJSON { body += #"{"type":"FeatureCollection","features":"#.utf8 }
    if isArray { body.append(UInt8(ascii: "[")) }
  }

  package var byteCount: Int { body.count }

  private var isArray: Bool {
    media.kind == .geoJSON || media.kind == .json && (statement.form == .rows || statement.form == .values)
  }

  package mutating func add(_ row: Row, columns: [ResultColumn], settings: FormatSettings) throws(SQLError) {
    if statement.form == .nothing { return }
    if statement.hasCount {
      total = Int(try row[0].integer())
      if row[1].isNull { return }
    }
    let context = context ?? EvaluationContext(statementTime: 0, transactionTime: 0, settings: settings)
    self.context = context
    rowCount += 1
    if rowCount > 1 || media.kind == .csv { body.append(UInt8(ascii: media.kind == .csv ? "\n" : ",")) }
    let cells = Cells(
      labels: statement.labels, row: row, columns: columns, first: statement.hasCount ? 2 : 0, context: context)
    switch media.kind {
    case .csv: body += cells.texts.map { $0.map(Self.csvField) ?? "" }.joined(separator: ",").utf8
    case .geoJSON: body += try cells.feature().utf8
    case .json, .object:
      let isValue = statement.form == .value || statement.form == .values
      let text = isValue ? try cells.json(at: 0) : try cells.object()
      body += (media.dropsNulls ? try JSONText.withoutNullMembers(text) : text).utf8
    }
  }

  package mutating func finish() -> [UInt8] {
    if isArray {
      body.append(UInt8(ascii: "]"))
    } else if rowCount == 0, media.kind != .csv {
      body += "null".utf8
    }
    if media.kind == .geoJSON { body.append(UInt8(ascii: "}")) }
    return body
  }

  private static func csvField(_ text: String) -> String {
    guard text.isEmpty || text.utf8.contains(where: { $0 <= 0x20 || $0 == 0x22 || $0 == 0x2c }) else { return text }
    return SQLText.quotedIdentifier(text)
  }
}

/// The values of one row, with their labels.
private struct Cells {
  var labels: [String]
  var row: Row
  var columns: [ResultColumn]
  /// The position of the first one in the row.
  var first: Int
  var context: EvaluationContext

  var texts: [String?] {
    labels.indices.map { place in
      let value = row[first + place]
      return value.isNull ? nil : TextFormat.text(value, as: columns[first + place].type, settings: context.settings)
    }
  }

  func json(at place: Int) throws(SQLError) -> String {
    try jsonText(row[first + place], columns[first + place].type, context)
  }

  func object(without skipped: Int? = nil) throws(SQLError) -> String {
    var buffer = TextBuffer()
    var separator = "{"
    for place in labels.indices where place != skipped {
      try buffer.append(separator)
      try buffer.append(quoting: labels[place])
      try buffer.append(":")
      try buffer.append(json: row[first + place], columns[first + place].type, context)
      separator = ","
    }
    try buffer.append(separator == "{" ? "{}" : "}")
    return buffer.text
  }

  /// With the first geometry as its shape, and the other columns as its properties (RFC 7946).
  func feature() throws(SQLError) -> String {
    guard let place = labels.indices.first(where: { columns[first + $0].type.kind == .geometry }) else {
      throw SQLError(.invalidParameterValue, "geometry column is missing")
    }
    var shape = try JSONValue.parse(try json(at: place))
    // GeoJSON's own system needs no name.
    if case .object(let members) = shape, shape["crs"]?["properties"]?["name"]?.textValue == "EPSG:4326" {
      shape = .object(members.filter { $0.name != "crs" })
    }
    return #"{"type":"Feature","geometry":\#(shape),"properties":\#(try object(without: place))}"#
  }
}
