import Expressions
import SessionState
import Values

/// Writes the results of statements as Neon's driver reads them.
struct SQLResults {
  /// Whether values are in SQL's text format, and not as `to_json` has them.
  private let hasRawText: Bool
  private let isBatch: Bool
  private let request: APIRequest
  private var body: [UInt8] = []
  private var columns: [ResultColumn] = []
  private var isInArrays = false
  private var resultCount = 0
  private var rowCount = 0

  init(for request: APIRequest, isBatch: Bool) {
    self.request = request
    hasRawText = request.fields["neon-raw-text-output"] == "true"
    self.isBatch = isBatch
    if isBatch { body += #"{"results":["#.utf8 }
  }

  mutating func begin(_ columns: [ResultColumn], asArrays: Bool) throws(SQLError) {
    self.columns = columns
    isInArrays = asArrays
    rowCount = 0
    let fields = columns.map { column in
      JSONValue([
        "name": .string(column.name), "dataTypeID": JSONValue(column.type.oid), "tableID": JSONValue(column.tableOID),
        "columnID": JSONValue(column.attributeNumber),
        "dataTypeSize": JSONValue(TypeCatalog.entry(column.type.kind).length),
        "dataTypeModifier": JSONValue(TypeCatalog.typmod(column.type)), "format": .string("text"),
      ])
    }
    body +=
      #"\#(resultCount > 0 ? "," : ""){"fields":\#(JSONValue.array(fields)),"rowAsArray":\#(asArrays),"rows":["#.utf8
    resultCount += 1
    try request.admit(answerBytes: body.count)
  }

  mutating func add(_ rows: ArraySlice<Row>, _ settings: FormatSettings) throws(SQLError) {
    let context = EvaluationContext(statementTime: 0, transactionTime: 0, settings: settings)
    for row in rows {
      body += ((rowCount > 0 ? "," : "") + (isInArrays ? "[" : "{")).utf8
      rowCount += 1
      for (place, (value, column)) in zip(row, columns).enumerated() {
        if place > 0 { body += ",".utf8 }
        if !isInArrays {
          JSONText.writeQuoted(column.name, into: &body)
          body += ":".utf8
        }
        if hasRawText, !value.isNull {
          JSONText.writeQuoted(TextFormat.text(value, as: column.type, settings: settings), into: &body)
        } else {
          body += try jsonText(value, column.type, context).utf8
        }
      }
      body += (isInArrays ? "]" : "}").utf8
      try request.admit(answerBytes: body.count)
    }
  }

  mutating func end(tag: String) {
    let words = tag.split(separator: " ")
    let count = words.last.flatMap { Int($0) }.map { "\($0)" } ?? "null"
    body += #"],"command":\#(JSONValue.string(String(words.first ?? ""))),"rowCount":\#(count)}"#.utf8
  }

  func finish() -> [UInt8] { isBatch ? body + "]}".utf8 : body }
}
