import SessionState
import Synchronization
import Values

/// For the sessions that a node runs by itself: keeps the rows, the tag and some notices, and drops all else that a statement yields.
package final class RowSink: ResultSink {
  /// Yields the data of `COPY FROM STDIN`, and nil at its end.
  package typealias Input = @Sendable () async throws(SQLError) -> [UInt8]?

  private let kept = Mutex<[Row]>([])
  private let lastTag = Mutex("")
  private let input: Input
  private let keepsRows: Bool

  private let noted: Mutex<(notices: [(notice: SQLError, severity: NoticeSeverity)], bytesLeft: Int)>

  package init(noticeBytesMax: Int = 0, keepsRows: Bool = true, input: @escaping Input = { nil }) {
    self.keepsRows = keepsRows
    self.input = input
    noted = Mutex(([], noticeBytesMax))
  }

  /// Nil where they were too many.
  var notices: [(notice: SQLError, severity: NoticeSeverity)]? {
    noted.withLock { $0.bytesLeft < 0 ? nil : $0.notices }
  }

  /// That of the last statement.
  package var tag: String { lastTag.withLock { $0 } }

  package var rows: [Row] { kept.withLock { $0 } }

  package func rows(_ rows: ArraySlice<Row>, columns: [ResultColumn], settings: FormatSettings) -> Int {
    if keepsRows { kept.withLock { $0 += rows } }
    return rows.count
  }
  package func copyData() async throws(SQLError) -> [UInt8]? { try await input() }

  package func columns(_ columns: [ResultColumn]) {}
  package func complete(tag: String) { lastTag.withLock { $0 = tag } }
  package func emptyQuery() {}
  package func notice(_ notice: SQLError, severity: NoticeSeverity) {
    noted.withLock { noted in
      noted.bytesLeft -= [notice.message, notice.detail, notice.hint, notice.context].reduce(256) {
        $0 + ($1?.utf8.count ?? 0)
      }
      if noted.bytesLeft >= 0 { noted.notices.append((notice, severity)) }
    }
  }
  package func parameterStatus(name: String, value: String) {}
  package func copyInBegin(format: DataFormat, columnCount: Int) {}
  package func copyOutBegin(format: DataFormat, columnCount: Int) {}
  package func copyOut(_ bytes: [UInt8], rowEnds: [Int]) {}
  package func copyOutEnd() {}
}
