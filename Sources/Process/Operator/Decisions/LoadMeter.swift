/// Turns the counters of the nodes' `/metrics` into the cluster's recent load.
package struct LoadMeter: Sendable {
  private var samples: [(time: Double, totals: [Int: Autoscaling.Load])] = []

  package init() {}

  /// - Returns: the mean over the window; nil until a node has answered twice.
  package mutating func load(pages: [Int: String], now: Double, windowSeconds: Double) -> Autoscaling.Load? {
    let totals = pages.mapValues(Self.totals)
    while samples.count > 1, now - samples[1].time >= windowSeconds { samples.removeFirst() }
    defer { samples.append((now, totals)) }
    var load: Autoscaling.Load?
    for (node, new) in totals {
      // A restart sets the counters back.
      guard let sample = samples.first(where: { $0.totals[node]?.requests ?? .infinity <= new.requests }),
        let old = sample.totals[node], now > sample.time
      else { continue }
      load = load ?? Autoscaling.Load(requests: 0, statementSeconds: 0)
      load?.requests += (new.requests - old.requests) / (now - sample.time)
      load?.statementSeconds += (new.statementSeconds - old.statementSeconds) / (now - sample.time)
    }
    return load
  }

  private static func totals(in page: String) -> Autoscaling.Load {
    var sums: [Substring: Double] = [:]
    for line in page.split(separator: "\n") {
      guard let blank = line.lastIndex(of: " "), let value = Double(line[blank...].dropFirst()), value.isFinite else {
        continue
      }
      sums[line.prefix { $0 != "{" && $0 != " " }, default: 0] += value
    }
    func sum(_ name: Substring) -> Double { sums[name] ?? 0 }
    // More nodes shorten no wait for a lock.
    return Autoscaling.Load(
      requests: sum("apus_sql_statements_total") + sum("apus_kv_commands_total"),
      statementSeconds: sum("apus_sql_statement_duration_seconds_sum") - sum("apus_lock_wait_duration_seconds_sum"))
  }
}
