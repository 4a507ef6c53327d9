import Histograms
import Keys
import Schema
import SessionRegistry
import SessionState

/// `/activity`: the last hour of the whole cluster, and its costliest statements.
struct ActivityDocument: Encodable {
  struct Step: Encodable {
    /// When it began, in seconds since the Unix epoch.
    var time: UInt64
    var statementsPerSecond: Double
    var errorsPerSecond: Double
    var commitsPerSecond: Double
    /// How many statements waited for a lock at a time, on average.
    var waitingForLocks: Double
    /// Nil where none ended.
    var statementMedianSeconds: Double?
    var statementP99Seconds: Double?
    var commitMedianSeconds: Double?
    var commitP99Seconds: Double?
  }

  struct Statement: Encodable {
    /// As text: JavaScript's numbers have too few digits.
    var queryID: String
    var query: String
    var user: String
    var database: String
    var calls: UInt64
    var rows: UInt64
    var totalSeconds: Double
    var maxSeconds: Double
  }

  static let statementCount = 20

  /// Seconds since the Unix epoch.
  var now: Double
  var stepSeconds = RecentActivity.stepSeconds
  var steps: [Step]
  var statements: [Statement]

  init(
    steps: [UInt64: ActivityCounts], statements: [StatementTotals], catalog: CatalogSnapshot, nowMicroseconds: UInt64
  ) {
    let now = Double(nowMicroseconds) / 1e6
    self.now = now
    self.steps = steps.sorted { $0.key < $1.key }.map { number, counts in
      let time = number &* RecentActivity.stepSeconds
      // The last step is not over.
      let seconds = min(max(now - Double(time), 1), Double(RecentActivity.stepSeconds))
      return Step(
        time: time, statementsPerSecond: Double(counts.statements.count) / seconds,
        errorsPerSecond: Double(counts.errors) / seconds, commitsPerSecond: Double(counts.commits.count) / seconds,
        waitingForLocks: Double(counts.lockWaits.sumNanoseconds) / 1e9 / seconds,
        statementMedianSeconds: counts.statements.quantileSeconds(0.5),
        statementP99Seconds: counts.statements.quantileSeconds(0.99),
        commitMedianSeconds: counts.commits.quantileSeconds(0.5),
        commitP99Seconds: counts.commits.quantileSeconds(0.99))
    }
    self.statements = statements.prefix(Self.statementCount).map {
      Statement(
        queryID: "\($0.key.id)", query: $0.text, user: catalog.roleObject($0.key.role)?.name ?? "(dropped)",
        database: $0.key.database, calls: $0.calls,
        rows: $0.rows, totalSeconds: $0.total / 1000, maxSeconds: $0.maximum / 1000)
    }
  }
}
