import Executor
import Expressions
import Plan
import SessionRegistry
import Values

/// Some lines of COPY input on their way to the table's `RowInserter`. It runs on a thread for queries.
struct CopyBatch: Sendable {
  private var input: ArraySlice<CopyRow>
  private let fields: CopyFields
  private let reader: CopyReader
  private let maker: RowMaker
  private let target: CopyTarget
  private let inserter: RowInserter
  private let evaluation: EvaluationContext
  private let activity: SessionActivity

  init(
    _ input: ArraySlice<CopyRow>, _ fields: CopyFields, _ reader: CopyReader, _ maker: RowMaker, _ target: CopyTarget,
    _ inserter: RowInserter, _ evaluation: EvaluationContext, _ activity: SessionActivity
  ) {
    self.input = input
    self.fields = fields
    self.reader = reader
    self.maker = maker
    self.target = target
    self.inserter = inserter
    self.evaluation = evaluation
    self.activity = activity
  }

  var count: Int { input.count }

  /// The rows that pass the condition and the table's constraints, up to the first that fails.
  func admitted() async throws(SQLError) -> (rows: [Row], lines: [Int], excludedCount: Int, failure: SQLError?) {
    var (values, failure): ([Row], SQLError?) = ([], nil)
    values.reserveCapacity(input.count)
    do throws(SQLError) {
      for row in input { values.append(try fields.values(of: row, readBy: reader)) }
    } catch { failure = error }
    let proposed = try await proposedRows(from: values)
    try await Pace.yieldIfDue()
    var (rows, lines, excludedCount): ([Row], [Int], Int) = ([], [], 0)
    rows.reserveCapacity(proposed.count)
    for (row, line) in zip(proposed, input) {
      do throws(SQLError) {
        if let filter = target.filter, try !filter.isTrue(row: row, evaluation) {
          excludedCount += 1
        } else if let admitted = try await inserter.admit(row) {
          rows.append(admitted)
          lines.append(line.line)
        }
      } catch {
        failure = error.in(reader.context(line.raw, line: line.line))
        break
      }
    }
    activity.advance { [count = rows.count, excludedCount] progress in
      progress.rowsWritten += count
      progress.rowsExcluded += excludedCount
    }
    return (rows, lines, excludedCount, failure)
  }

  /// Neighbours that ask for the same defaults are made together.
  private func proposedRows(from values: [Row]) async throws(SQLError) -> [Row] {
    var rows: [Row] = []
    while rows.count < values.count {
      let rest = input.prefix(values.count).dropFirst(rows.count)
      let defaulted = rest[rest.startIndex].defaulted
      let count = rest.prefix { $0.defaulted == defaulted }.count
      rows += try await maker.rows(
        from: Array(values[rows.count...].prefix(count)), try target.sources(defaulting: defaulted))
    }
    return rows
  }

  /// Admits and stores the rows, one after the other where a function could tell the difference.
  /// - Returns: how many count as copied. For a view, PostgreSQL also counts those that its trigger skips.
  func insert() async throws(SQLError) -> Int {
    let size = inserter.isRowByRow ? 1 : input.count
    var count = 0
    for start in stride(from: input.startIndex, to: input.endIndex, by: size) {
      var part = self
      part.input = input[start...].prefix(size)
      let made = try await part.admitted()
      do throws(SQLError) { try await inserter.store(made.rows) } catch {
        throw inserter.isRowByRow ? error.in("COPY \(maker.table.name), line \(input[start].line)") : error
      }
      if let failure = made.failure { throw failure }
      count += maker.table.isStored ? made.rows.count : part.count - made.excludedCount
    }
    return count
  }
}
