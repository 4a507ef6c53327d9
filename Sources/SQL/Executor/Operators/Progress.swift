import Coding
import Schema
import Values

/// How far an operator has come at a node, with the operators below it. The gateway starts the same tree from there.
///
/// An operator that throws undoes the step that it was in, and gives the rows that it still has to work on back to its input.
struct Progress: Sendable {
  /// Made, and not yet taken by the operator above. They come before all further ones.
  var rows: [Row] = []
  /// Whether no further rows come.
  var isOver = false
  /// What the operator remembers of earlier rows, in a form of its own.
  var state: [Row] = []
  /// The keys that a scan has yet to read; nil for all of them.
  var keys: KeySelection?
  /// In the order of `PlanNode.children`. A missing one has not begun.
  var inputs: [Progress] = []

  static let none = Progress()
  static let over = Progress(isOver: true)

  subscript(input number: Int) -> Progress { inputs.indices.contains(number) ? inputs[number] : .none }

  /// The same, where these rows come first.
  func behind(_ first: some Sequence<Row>) -> Progress {
    var progress = self
    progress.rows.insert(contentsOf: Array(first), at: 0)
    return progress
  }

  /// Of all operators.
  var rowCount: Int { inputs.reduce(rows.count) { $0 + $1.rowCount } }
}

extension Progress {
  var encoded: [UInt8] {
    var writer = ByteWriter()
    write(to: &writer)
    return writer.bytes
  }

  init(decoding bytes: [UInt8]) throws(SQLError) {
    var reader = ByteReader(bytes)
    do { try self.init(from: &reader) } catch { throw SQLError(.internalError, "a query's progress is malformed") }
  }

  private func write(to writer: inout ByteWriter) {
    writer.write(rows)
    writer.write(isOver)
    writer.write(state)
    writer.writeOptional(keys) { $0.write($1) }
    writer.writeArray(inputs) { $1.write(to: &$0) }
  }

  private init(from reader: inout ByteReader) throws(CodingError) {
    (rows, isOver, state) = (try reader.readRows(), try reader.readBool(), try reader.readRows())
    keys = try reader.readOptional { reader throws(CodingError) in try reader.readKeySelection() }
    inputs = try reader.readArray { reader throws(CodingError) in try Progress(from: &reader) }
  }
}

/// Rows that a node has made, and behind them those of an operator.
final class ContinuedRows: Operator {
  private var first: [Row]
  private let rest: any Operator

  init(_ first: [Row], then rest: any Operator) { (self.first, self.rest) = (first, rest) }

  func next() throws(SQLError) -> Step { first.isEmpty ? try rest.next() : .rows(exchange(&first, with: [])) }

  func progress() throws(SQLError) -> Progress { try rest.progress().behind(first) }
}
