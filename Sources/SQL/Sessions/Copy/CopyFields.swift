import Binder
import Encodings
import Expressions
import Schema
import SessionState
import Values

/// Makes values of the fields of COPY input, on any thread.
struct CopyFields: Sendable {
  private let table: String
  /// Of the input's columns.
  let names: [String]
  private let types: [SQLType]
  private let settings: FormatSettings
  private let now: Int64
  private let encoding: ClientEncoding

  /// - Parameter targets: positions in the table of the input's columns.
  init(_ targets: [Int], of table: TableDescriptor, _ evaluation: EvaluationContext, _ encoding: ClientEncoding) {
    self.encoding = encoding
    self.table = table.name
    names = targets.map { table.columns[$0].name }
    types = targets.map { table.columns[$0].type }
    (settings, now) = (evaluation.settings, evaluation.transactionTime)
  }

  func value(of field: String, at place: Int) throws(SQLError) -> Datum {
    try TextFormat.parse(field, as: types[place], settings: settings, now: now)
  }

  func values(of row: CopyRow, readBy reader: CopyReader) throws(SQLError) -> Row {
    var values: Row = []
    values.reserveCapacity(row.fields.count)
    for (field, place) in zip(row.binary, types.indices) {
      do {
        values.append(
          try field.map { bytes throws(SQLError) in
            try encoding.value(binary: bytes, as: types[place], settings: settings)
          } ?? .null)
      } catch { throw error.in("COPY \(table), line \(row.line), column \(names[place])") }
    }
    for (field, place) in zip(row.fields, types.indices) {
      guard let field else {
        values.append(.null)
        continue
      }
      do {
        values.append(try value(of: field, at: place))
      } catch {
        throw error.in(reader.context(column: names[place], field, line: row.line))
      }
    }
    // A bad value is reported before a missing one.
    guard values.count == names.count else {
      throw SQLError(.badCopyFileFormat, "missing data for column \"\(names[values.count])\"")
        .in(reader.context(row.raw, line: row.line))
    }
    return values
  }
}
