import Backups
import Keys
import Node
import Runtime
import Schema
import Standby
import Transactions
import Values

/// After a failover both clusters change rows and definitions. Then the old primary reports its lost writes, rewinds and follows,
/// while nodes crash. In the end both have to be equal.
extension StandbyWatch {
  /// - Parameter common: the source at the fork; nil where it could not be read then.
  func rejoin(from common: BackupWatch.Sample?, hasHistory: Bool) throws {
    let copies = copyCount
    do {
      if hasHistory { for cluster in [source, standby] { try diverge(cluster) } }
      let given = SourceSettings(replicas: min(3, source.size))
      guard let fork = try executeWithCrash(.giveWay(given, rewinds: true)).fork, hasHistory else {
        throw source.failed("the old primary has no fork, or has one without its history")
      }
      let lines = try report(fork)
      if let common { try check(lines, leadFrom: common, to: try sample(of: source)) }
      try executeWithCrash(.rewind(given, to: fork))
    } catch let error as SQLError where error.cause == .lacksHistory && (!hasHistory || mayLackHistory) {
      return source.world.faults.probe("an old primary without history is refused")
    }
    try diverge(standby)
    let expected = try sample(of: standby)
    try awaitFollowing(source) { $0.time ?? 0 >= expected.time.rawValue }
    try check(source, has: expected, "the rewound primary")
    try compareDefinitions()
    guard copyCount == copies || mayLackHistory else { throw source.failed("the rewound primary copies everything") }
    source.world.faults.probe("a rewound primary is compared")
  }

  private var mayLackHistory: Bool { source.world.faults.probeCount("a slot's history is given up") > 0 }
  private var copyCount: UInt64 { source.world.faults.probeCount("a standby copies everything again") }

  /// Both sides draw from the same names, with other meanings. A statement may fail, as the tables are any workload's.
  private func diverge(_ cluster: SimulatedCluster) throws {
    let catalog = try sample(of: cluster).catalog
    let tables = catalog.objects(in: "public").filter { $0.isTable || $0.partition != nil }.sorted { $0.id < $1.id }
    let type = cluster === source ? "text" : "int"
    var scripts = [
      "CREATE TABLE forked (id serial PRIMARY KEY, tag \(type) UNIQUE)", "INSERT INTO forked DEFAULT VALUES",
    ]
    for _ in 0..<random.below(5) where !tables.isEmpty {
      let table = tables[Int(random.below(UInt64(tables.count)))]
      let name = "\"\(table.name)\""
      let column = "\"\(table.columns.last { !$0.isHidden }?.name ?? "none")\""
      let some = "ascii(md5(t::text)) % 3 = \(random.below(3))"
      let choices = [
        "DELETE FROM \(name) t WHERE \(some)", "UPDATE \(name) t SET \(column) = \(column) + 1 WHERE \(some)",
        "ALTER TABLE \(name) ADD forked \(type) DEFAULT '1'; UPDATE \(name) t SET forked = '2' WHERE \(some)",
        "ALTER TABLE \(name) DROP \(column)", "ALTER TABLE \(name) ALTER \(column) TYPE text",
        "CREATE INDEX ON \(name) (\(column))", "DROP INDEX \"\(table.indexes.first?.name ?? "none")\"",
        "ALTER TABLE \(name) RENAME TO forked_name", "TRUNCATE \(name) CASCADE", "DROP TABLE \(name) CASCADE",
      ]
      scripts.append(choices[Int(random.below(UInt64(choices.count)))])
    }
    for script in scripts {
      if random.oneIn(3) { cluster.cutTablet(at: random.next()) }
      try insist(on: cluster) { core in
        guard (try? await core.run(script, timeout: "20s")) != nil else { return }
        core.runtime.faults.probe("a cluster changes after a failover")
      }
    }
    // A commit whose outcome is unknown may still take effect.
    try insist(on: cluster) { core in
      guard core.catalog.current.pending.isEmpty else { throw SQLError.staleChange }
    }
  }

  /// A first attempt may lose a node of either cluster. If its own node lives, it goes on beside the second one.
  @discardableResult
  private func executeWithCrash(_ command: StandbyCommand) throws -> StandbyStatus {
    if random.oneIn(2) { source.cutTablet(at: random.next()) } else { source.mergeTablets(at: random.next()) }
    let node = source.members[Int(random.below(UInt64(source.size)))]
    if random.oneIn(2), let core = source.registry.core(of: node) {
      core.runtime.loops[0].spawn { [service = service(on: core)] in _ = try? await service.execute(command) }
      source.world.advance(nanoseconds: random.below(30_000_000 << random.below(6)))
      let cluster = random.oneIn(4) ? standby : source
      let victim = cluster === source && random.oneIn(2) ? node : cluster.members[0]
      cluster.crash(victim)
      try cluster.start(victim)
    }
    return try execute(command, on: source)
  }

  private func report(_ fork: Fork) throws -> [LostWrite] {
    var lines: [LostWrite] = []
    var resume: [UInt8]?
    repeat {
      let page = try execute(.report(fork, from: resume), on: source).lostWrites
      lines += page?.lines ?? []
      resume = page?.resume
    } while resume != nil
    return lines
  }

  /// The lines have to account for each table's number of rows, and for each row that is new.
  private func check(_ lines: [LostWrite], leadFrom common: BackupWatch.Sample, to latest: BackupWatch.Sample) throws {
    for table in latest.catalog.objects(in: "public") where table.isTable && table.partitioning == nil {
      let own = lines.filter {
        $0.schema == "public" && $0.name == table.name && $0.database == DatabaseDescriptor.ownName
      }
      func count(_ action: LostWrite.Action) -> Int { own.count { $0.action == action } }
      if count(.alter) > 0 { continue }
      let before = count(.create) + count(.truncate) > 0 ? [] : common.tables[table.name] ?? []
      let after = latest.tables[table.name] ?? []
      guard before.count + count(.insert) - count(.delete) == after.count,
        Set(after).subtracting(before).count <= count(.insert) + count(.update)
      else { throw source.failed("the lost writes of \(table.name) do not lead from \(before) to \(after): \(own)") }
    }
  }

  private func compareDefinitions() throws {
    let images = try [standby, source].map { cluster in
      try insist(on: cluster) { core in
        let time = try await core.gateway.timeForBackup()
        return try CatalogImage(at: time, from: [try await core.gateway.exportCatalog(since: nil, at: time).run])
      }
    }
    let shown = images.map { image in
      Set(
        image.catalog.tables.values.map { object in
          let columns = object.columns.map { "\($0.id) \($0.name) \($0.type.oid) \($0.isHidden)" }
          let position = object.sequence.map { "\(image.positions[object.id] ?? .before($0.start))" }
          return "\(object.id) \(object.shownKind) \(columns) \(object.indexes.map(\.name)) \(position ?? "")"
        })
    }
    guard shown[0] != shown[1] else { return }
    throw source.failed("the rewound primary's definitions differ: \(shown[0].symmetricDifference(shown[1]).sorted())")
  }
}
