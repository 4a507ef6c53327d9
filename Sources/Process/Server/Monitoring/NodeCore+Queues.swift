import Node
import Operations
import RedisServer
import Scheduling
import Schema
import SessionRegistry
import SessionState

extension NodeCore {
  /// By source and database, and without those of dropped databases.
  var queueReports: [QueueReport] {
    var names = [DatabaseTag.unknown: ""]
    for number in 0..<RedisLimits.databaseCount { names[DatabaseTag(ofRedis: number)] = "redis \(number)" }
    for name in gateway.databaseNames(besides: [DatabaseDescriptor.ownName]) { names[DatabaseTag(of: name)] = name }
    var reports: [QueueReport] = []
    for (source, counts) in scheduler.counts {
      guard let labels = source.labels(by: names) else { continue }
      var report = QueueReport(node: configuration.node, source: labels.source, database: labels.database)
      report.waiting = counts.waiting
      report.waitingForThread = counts.waitingForThread
      report.refused = counts.refused
      report.waitedNanoseconds = counts.waitedNanoseconds
      reports.append(report)
    }
    return reports.sorted { ($0.source, $0.database) < ($1.source, $1.database) }
  }
}

extension WorkSource {
  fileprivate func labels(by names: [DatabaseTag: String]) -> (source: String, database: String)? {
    switch self {
    case .sql(let database): names[DatabaseTag(of: database)] == nil ? nil : ("sql", database)
    case .redis(let database): ("redis", "\(database)")
    case .peers(let tag): names[tag].map { ("peers", $0) }
    case .background: ("background", "")
    }
  }
}
