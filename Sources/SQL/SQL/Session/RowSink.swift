import SessionState
import Synchronization
import Values

/// For the sessions that a node runs by itself: keeps the rows, and drops all else that a statement yields.
package final class RowSink: ResultSink {
  /// Yields the data of `COPY FROM STDIN`, and nil at its end.
  package typealias Input = @Sendable () async throws(SQLError) -> [UInt8]?

  private let kept = Mutex<[Row]>([])
  private let input: Input

  package init(input: @escaping Input = { nil }) { self.input = input }

  package var rows: [Row] { kept.withLock { $0 } }

  package func rows(_ rows: [Row], columns: [ResultColumn], settings: FormatSettings) { kept.withLock { $0 += rows } }
  package func copyData() async throws(SQLError) -> [UInt8]? { try await input() }

  package func columns(_ columns: [ResultColumn]) {}
  package func complete(tag: String) {}
  package func emptyQuery() {}
  package func notice(_ notice: SQLError, severity: NoticeSeverity) {}
  package func parameterStatus(name: String, value: String) {}
  package func copyInBegin(format: DataFormat, columnCount: Int) {}
  package func copyOutBegin(format: DataFormat, columnCount: Int) {}
  package func copyOut(_ bytes: [UInt8], rowEnds: [Int]) {}
  package func copyOutEnd() {}
}
