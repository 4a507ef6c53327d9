import Keys
import PlacementRules
import Schema

/// The JSON of `/cluster`: the cluster at a glance. The console draws its map and its alarms from it.
package struct ClusterDocument: Codable, Sendable {
  package struct Region: Codable, Sendable {
    package var cloud: String
    package var name: String
    package var zones: [Zone]
  }

  package struct Zone: Codable, Sendable {
    package var name: String
    package var nodes: [Node]
  }

  package struct Node: Codable, Sendable {
    package var id: UInt32
    package var state: State
    package var silentSeconds: Double
    package var http: String
    /// Without the catalog, which is on every node.
    package var leaders: Int
    package var replicas: Int
    /// Of its replicas, as far as their leaders are known.
    package var bytes: UInt64
    /// Its replicas, `replicasShownMax` at most.
    package var tablets: [Replica]
  }

  package enum State: String, Codable, Sendable { case live, silent, leaving }

  package struct Replica: Codable, Sendable {
    package var tablet: UInt64
    package var tablespace: String
    package var role: Role
  }

  package enum Role: String, Codable, Sendable { case leader, follower, joining, reader }

  package struct Tablespace: Codable, Sendable {
    package var name: String
    /// The rule in words.
    package var rule: String
    package var tables: Int
    package var tablets: Int
    package var bytes: UInt64
    package var places: [String]
    /// The kinds of domains of which any one may fail now, and all of its data is served.
    package var survives: [String]
    /// The same while all nodes answer.
    package var survivesWhenWhole: [String]
  }

  /// A new replica, on its way or still to be made.
  package struct Move: Codable, Sendable {
    package var tablet: UInt64
    package var table: String?
    package var tablespace: String
    package var to: UInt32
    /// Who gives its replica up for it.
    package var from: [UInt32]
    package var bytes: UInt64
    package var state: State
    /// While the data is on its way.
    package var copiedBytes: UInt64?
    package var secondsLeft: Double?
    package enum State: String, Codable, Sendable { case waiting, copying }
  }

  package struct Alarm: Codable, Sendable, Equatable {
    package enum Level: String, Codable, Sendable { case warning, critical }
    package var level: Level
    package var text: String
  }

  /// Who answered.
  package var node: UInt32
  package var tables: Int
  package var tablets: Int
  /// Of all leaders.
  package var bytes: UInt64
  package var regions: [Region]
  package var tablespaces: [Tablespace]
  package var moves: [Move]
  package var alarms: [Alarm]
  /// A line about the newest backup.
  package var backup: String?

  static let replicasShownMax = 256
}

extension ClusterDocument {
  package init(_ status: StatusDocument) {
    let placement = status.placement
    let plan = try? PlacementPlan(nil, for: status, listsTables: false)
    node = status.node
    tables = status.tables.count { $0.indexOf == nil }
    tablets = status.tablets.count
    bytes = status.tablets.reduce(0) { $0 + $1.bytes }
    regions = Self.regions(status)
    tablespaces = Self.tablespaces(status, placement)
    moves = (plan?.moves ?? []).flatMap { move -> [Move] in
      guard let tablet = status.tablets.first(where: { $0.id == move.tablet.rawValue }) else { return [] }
      return move.added.map { node in
        let replica = tablet.replicas.first { $0.joining && $0.node == node.rawValue }
        return Move(
          tablet: tablet.id, table: tablet.table, tablespace: tablet.tablespace, to: node.rawValue,
          from: move.removed.map(\.rawValue), bytes: replica?.totalBytes ?? tablet.bytes,
          state: replica == nil ? .waiting : .copying, copiedBytes: replica?.copiedBytes,
          secondsLeft: replica?.secondsLeft)
      }
    }
    backup = status.backups.map { backups in
      let newest = backups.ageSeconds.map { "newest backup \(Self.age($0)) old" } ?? "no backup"
      return backups.schedule == nil ? "\(newest), no schedule" : newest
    }
    alarms = Self.alarms(status, tablespaces, moves, obstacles: plan?.obstacles ?? [:])
  }

  private static func age(_ seconds: Double) -> String {
    seconds < 120 ? "\(Int(seconds)) s" : seconds < 7_200 ? "\(Int(seconds / 60)) min" : "\(Int(seconds / 3_600)) h"
  }

  private static func regions(_ status: StatusDocument) -> [Region] {
    var bytes: [UInt32: UInt64] = [:]
    var replicas: [UInt32: [Replica]] = [:]
    for tablet in status.tablets {
      for replica in tablet.replicas {
        let role: Role =
          replica.joining ? .joining : replica.reader ? .reader : replica.node == tablet.leader ? .leader : .follower
        bytes[replica.node, default: 0] += tablet.bytes
        replicas[replica.node, default: []].append(
          Replica(tablet: tablet.id, tablespace: tablet.tablespace, role: role))
      }
    }
    var regions: [Region] = []
    for node in status.nodes.sorted(by: {
      ($0.cloud, $0.region, $0.zone, $0.id) < ($1.cloud, $1.region, $1.zone, $1.id)
    }) {
      if regions.last.map({ $0.cloud != node.cloud || $0.name != node.region }) ?? true {
        regions.append(Region(cloud: node.cloud, name: node.region, zones: []))
      }
      let region = regions.count - 1
      if regions[region].zones.last?.name != node.zone {
        regions[region].zones.append(Zone(name: node.zone, nodes: []))
      }
      let held = replicas[node.id] ?? []
      regions[region].zones[regions[region].zones.count - 1].nodes.append(
        Node(
          id: node.id, state: !node.live ? .silent : node.leaving ? .leaving : .live, silentSeconds: node.silentSeconds,
          http: node.http, leaders: held.count { $0.role == .leader }, replicas: held.count,
          bytes: bytes[node.id] ?? 0, tablets: Array(held.prefix(replicasShownMax))))
    }
    return regions
  }

  private static func tablespaces(_ status: StatusDocument, _ placement: ClusterPlacement) -> [Tablespace] {
    placement.rules.sorted { $0.key < $1.key }.map { name, rule in
      let tablets = placement.tablets.filter { $0.tablespace == name }
      let voters = tablets.map { tablet in placement.nodes.filter { tablet.replicas.voters.contains($0.id) } }
      let catalog = placement.nodes.filter { status.catalogVoters.contains($0.id) }
      func survived(_ domains: ([PlacementNode]) -> [FailureDomain]) -> [String] {
        let groups = (voters + (catalog.isEmpty ? [] : [catalog])).map(domains)
        return FailureDomain.allCases.filter { domain in !voters.isEmpty && groups.allSatisfy { $0.contains(domain) } }
          .map(\.rawValue)
      }
      let silent = Set(status.nodes.filter { !$0.live }.map { NodeID($0.id) })
      return Tablespace(
        name: name, rule: rule.words, tables: status.tables.count { $0.tablespace == name && $0.indexOf == nil },
        tablets: tablets.count, bytes: tablets.reduce(0) { $0 + $1.byteCount },
        places: Set(voters.joined().map { "\($0.place)" }).sorted(),
        survives: survived { nodes in
          let there = nodes.filter { !silent.contains($0.id) }
          return Survival.domains(survivedBy: there.map(\.place), lost: nodes.count - there.count)
        }, survivesWhenWhole: survived { Survival.domains(survivedBy: $0.map(\.place)) })
    }
  }

  private static func alarms(
    _ status: StatusDocument, _ tablespaces: [Tablespace], _ moves: [Move], obstacles: [String: String]
  ) -> [Alarm] {
    // The alarm of an outage stands for all that follows from it.
    let outage = Outage(of: Set(status.nodes.filter { !$0.live }.map(\.id)), in: status)
    var alarms = outage.isSevere ? [outage.alarm] : []
    if let problem = status.problem, !outage.stopsCatalog {
      alarms.append(Alarm(level: .critical, text: "node \(status.node) cannot serve: \(problem)"))
    }
    alarms += (status.alarms ?? []).map { Alarm(level: .warning, text: "node \(status.node): \($0)") }
    for node in status.nodes where node.id != status.node {
      alarms += (node.alarms ?? []).map { Alarm(level: .warning, text: "node \(node.id): \($0)") }
    }
    let headless = status.tablets.filter { $0.leader == nil && !outage.tablets.contains($0.id) }.map(\.id)
    if !headless.isEmpty {
      let names = headless.prefix(10).map { "\($0)" }.joined(separator: ", ") + (headless.count > 10 ? ", …" : "")
      alarms.append(
        Alarm(level: .critical, text: "tablets without a leader, which serve nothing: \(names)"))
    }
    for node in status.nodes where !node.live && !outage.isSevere {
      alarms.append(Alarm(level: .warning, text: "node \(node.id) does not answer"))
    }
    for node in status.nodes {
      guard let reasons = node.drainWaitsFor, !reasons.isEmpty else { continue }
      alarms.append(Alarm(level: .warning, text: "node \(node.id) cannot leave yet. \(reasons.joined(separator: " "))"))
    }
    for table in status.tables where !table.tabletsToLeave.isEmpty {
      let text = "\(table.qualifiedName) is not in \(table.tablespace) yet: a shared tablet has to be split first"
      alarms.append(Alarm(level: .warning, text: text))
    }
    for node in status.nodes where node.damaged > 0 {
      alarms.append(
        Alarm(level: .warning, text: "node \(node.id) has lost data of \(node.damaged) replicas, which are rebuilt"))
    }
    for tablespace in tablespaces
    where !outage.isSevere && tablespace.survives.isEmpty && !tablespace.survivesWhenWhole.isEmpty {
      alarms.append(
        Alarm(level: .warning, text: "the data of tablespace \(tablespace.name) survives no further loss of a node"))
    }
    for tablespace in tablespaces where tablespace.survivesWhenWhole.isEmpty && status.nodes.count >= 3 {
      let own = status.tablets.filter { $0.tablespace == tablespace.name }
      let awaitsCatalog = status.catalogVoters.count < 3 && own.contains { $0.replicas.count >= 3 }
      guard awaitsCatalog || moves.contains(where: { $0.tablespace == tablespace.name && $0.from.isEmpty }) else {
        continue
      }
      let text = "the data of tablespace \(tablespace.name) survives no loss of a node yet: it is being copied"
      alarms.append(Alarm(level: .warning, text: text))
    }
    for (tablespace, reason) in obstacles.sorted(by: { $0.key < $1.key }) {
      alarms.append(Alarm(level: .warning, text: "the rule of tablespace \(tablespace) cannot be kept: \(reason)"))
    }
    if let backups = status.backups, backups.isLate {
      let reason = backups.record.failure.map { ": \($0)" } ?? ""
      alarms.append(Alarm(level: .warning, text: "scheduled backups are late\(reason)"))
    }
    return alarms
  }
}
