import BackupFiles
import Catalog
import Keys
import MVCC
import Node
import Runtime
import Schema
import Storage
import Tablet
import Values
import WriteAheadLog

/// What the data directories of stopped nodes have of a cluster whose majority is lost ("Salvage" on the module's page).
package final class Salvage: @unchecked Sendable {
  // `@unchecked`: one thread at a time uses it.

  package struct Report: Sendable {
    /// The nodes whose directories were read, as the catalog has them.
    package var survivors: [NodeDescriptor] = []
    package var lostNodes: [NodeID] = []
    /// The time of the state that comes back.
    package var time = HybridTime.zero
    /// Of the newest record that has survived. What lies between the two is left out, as some transaction there is incomplete.
    package var newest = HybridTime.zero
    package var tableCount = 0
    /// What is lost or left out for want of any replica.
    package var losses: [String] = []
  }

  package private(set) var report = Report()
  private(set) var image: CatalogImage
  /// The replica that has the rows of each tablet.
  private var holders: [TabletID: SalvagedReplica] = [:]
  private var map = TabletMap([])
  private let files: any FileSystem
  private let engine: any StorageEngine
  private var logSettings = WriteAheadLog.Settings()

  /// - Parameter directories: each with its name for messages, and the path of a copy that may be changed.
  /// - Parameter logCipher: has the keys of all the directories, as the engine has.
  package init(
    directories: [(name: String, copy: String)], runtime: Runtime, engine: any StorageEngine,
    logCipher: (any LogCipher)? = nil
  ) async throws {
    (files, self.engine) = (runtime.files, engine)
    logSettings.cipher = logCipher
    image = try CatalogImage(at: .zero, from: [])
    var replicas: [TabletID: SalvagedReplica] = [:]
    var identities: [NodeIdentityFile] = []
    for (directory, copy) in directories {
      guard let identity = try NodeIdentityFile.read(from: copy, files: files),
        identity.founders != nil
      else { throw NodeStartError("\(directory) is not the data directory of a node that has run") }
      guard identities.allSatisfy({ $0.founders == identity.founders && $0.identity.node != identity.identity.node })
      else {
        throw NodeStartError("\(directory) is not another node of the cluster of \(directories[0].name)")
      }
      identities.append(identity)
      for (id, replica) in try await read(copy, named: directory, runtime)
      where replicas[id].map({ $0.position < replica.position }) ?? true {
        replicas[id] = replica
      }
    }
    guard let catalog = replicas[.catalog], catalog.time > .zero else {
      throw NodeStartError("no directory has a readable copy of the catalog", hint: "Restore a backup.")
    }
    let last = try Self.image(in: catalog, at: .max)
    let newest = last.catalog
    let survivors = identities.map(\.identity.node)
    report.survivors = survivors.compactMap { newest.nodes[$0] }
    report.lostNodes = newest.nodes.keys.filter { !survivors.contains($0) }.sorted()
    for tablet in newest.tablets.values where !tablet.isMerged {
      holders[tablet.id] = Self.holder(of: tablet, among: replicas)
    }
    report.newest = replicas.values.map(\.time).max() ?? .zero
    let end = try ConsistentCut(replicas, newestTablet: last.newestTablet).settle(holders: holders)
    report.time = min(report.newest, end)
    map = newest.map
    let cutoff = ([catalog] + holders.values).map(\.historyCutoff).max() ?? .zero
    if cutoff > report.time {
      report.losses.append(
        "some replica is far behind the others: transactions after \(report.time.utc) may be incomplete")
      report.time = cutoff
    }
    image = try Self.image(in: catalog, at: report.time)
    let hasMarks = image.hasDefinitionMarks
    while hasMarks, let changed = definitionsAhead(of: newest).values.filter({ $0 > cutoff }).min() {
      report.time = changed.previous
      image = try Self.image(in: catalog, at: report.time)
    }
    leaveOutLosses(by: newest, hasMarks: hasMarks)
    report.tableCount = image.catalog.tables.values.count(where: \.isTable)
  }

  /// Closes the stores.
  package func close() { holders = [:] }

  private func read(
    _ directory: String, named original: String, _ runtime: Runtime
  ) async throws -> [(TabletID, SalvagedReplica)] {
    let (log, recovered) = try await WriteAheadLog.open(
      directory: "\(directory)/wal", runtime: runtime, settings: logSettings, loop: runtime.loops[0]
    ) { _ in }
    await withCheckedContinuation { done in log.close { done.resume() } }
    return try files.list("\(directory)/tablets").compactMap { name in
      guard let id = UInt64(name.dropFirst()).map(TabletID.init), name == id.description else { return nil }
      do {
        return try SalvagedReplica(
          directory: "\(directory)/tablets/\(name)", log: recovered.groups[id.rawValue], engine: engine, files: files
        ).map { (id, $0) }
      } catch StorageError.corrupt(let reason) {
        report.losses.append("the replica of \(id) in \(original) is damaged: \(reason)")
        return nil
      }
    }
  }

  private static func image(in catalog: SalvagedReplica, at time: HybridTime) throws -> CatalogImage {
    let all = KeyRange(lower: CatalogRecord.lower, upper: CatalogRecord.upper)
    return try CatalogImage(
      at: time, from: [try catalog.store.export([all], since: nil, at: time, bytesMax: .max).run.bytes])
  }

  private static func holder(of tablet: TabletDescriptor, among replicas: [TabletID: SalvagedReplica])
    -> SalvagedReplica?
  {
    let own = replicas[tablet.id]
    if let parent = tablet.parent, own?.flushedTime ?? .zero == .zero {
      // The node has not made it yet out of the tablet that it was split from.
      return replicas[parent].flatMap { $0.children.contains(tablet.id) ? nil : $0 }
    }
    // A replica that has never heard of its log knows nothing, not even that the tablet is empty.
    return own.flatMap { $0.position.index.raw == 0 || $0.isTakingOver ? nil : $0 }
  }

  /// Whether no surviving replica has some of these keys.
  private func isLost(_ range: KeyRange, by newest: CatalogSnapshot) -> Bool {
    // Tablets of its own may have gone with a later drop. Their keys then fall to a shared one.
    let hadOwn = image.catalog.map.parts(of: range).allSatisfy { image.catalog.tablets[$0.tablet]?.table != nil }
    let parts = map.parts(of: range)
    // Those of a dropped colocation group fall to none.
    guard parts.map(\.range).merged == [range] else { return true }
    return parts.contains {
      holders[$0.tablet] == nil || hadOwn && newest.tablets[$0.tablet]?.table == nil
    }
  }

  /// The relations of the image with a replica that ends before their definition, each with the time of that definition. Such a
  /// replica may lack the rows that were loaded for it (I-DEFINED).
  private func definitionsAhead(of newest: CatalogSnapshot) -> [TableID: HybridTime] {
    var ahead: [TableID: HybridTime] = [:]
    for object in image.catalog.tables.values {
      guard let changed = image.changeTimes[object.id] else { continue }
      for (relation, range) in image.catalog.ranges(definedBy: object)
      where map.parts(of: range).contains(where: { holders[$0.tablet]?.time ?? .max < changed })
        && !isLost(range, by: newest)
      {
        ahead[relation] = min(ahead[relation] ?? .max, changed)
      }
    }
    return ahead
  }

  /// A table that has lost rows keeps the others. Its indexes go, and so do foreign keys to it and indexes that have lost entries.
  /// The same holds for a replica that is behind its definitions for longer than the others have history.
  private func leaveOutLosses(by newest: CatalogSnapshot, hasMarks: Bool) {
    let catalog = image.catalog
    let gone = Set(
      catalog.tables.values.flatMap(catalog.placedRanges).filter { isLost($0.range, by: newest) }.map(\.relation))
    let behind = Set(definitionsAhead(of: newest).keys)
    let lost = hasMarks ? gone.union(behind) : gone
    var losses: [String] = []
    image.edit { tables in
      for var table in catalog.tables.values.sorted(by: { $0.id < $1.id }) where table.isTable {
        let name = "\(table.schema.replacing("\u{1f}", with: ".")).\(table.name)"
        if gone.contains(table.id) {
          losses.append("table \(name) has lost rows, or all of them")
        } else if lost.contains(table.id) {
          losses.append("table \(name) may lack rows: its replica is older than its definition")
        } else if behind.contains(table.id) || table.indexes.contains(where: { behind.contains($0.relation) }) {
          losses.append("table \(name) may lack rows that its last definition loaded: count them, and run apus check")
        }
        for index in table.indexes where lost.contains(table.id) || lost.contains(index.relation) {
          losses.append("index \(index.name) of \(name) is left out")
          tables[index.relation] = nil
          table.indexes.removeAll { $0.relation == index.relation }
        }
        for key in table.foreignKeys
        where lost.contains(key.referencedTable) || key.referencedIndex.map(lost.contains) == true {
          losses.append("foreign key \(key.name) of \(name) is left out")
          table.foreignKeys.removeAll { $0.name == key.name }
        }
        tables[table.id] = table
      }
    }
    report.losses += losses
  }

  /// Reads the first rows of sorted ranges, and takes what these cover off them.
  func rows(firstOf ranges: inout [KeyRange]) throws -> [UInt8]? {
    while let first = ranges.first, map.parts(of: first).isEmpty { ranges.removeFirst() }
    guard let first = ranges.first, let part = map.parts(of: first).first else { return nil }
    let batch = try holders[part.tablet]?.store.export(
      ranges.intersection(part.range), since: nil, at: report.time, bytesMax: 1 << 20)
    ranges = ranges.intersection(KeyRange(lower: batch?.resume ?? part.range.upper, upper: KeyRange.everything.upper))
    return batch?.run.bytes ?? []
  }
}

extension BackupService {
  /// Takes all that has survived into this cluster, which has to be new. Tablespaces keep their rules, and wait for nodes.
  package func restore(_ salvage: Salvage) async throws -> RestoreOutcome {
    try await withJob(.restore) { job in
      var selection = try Selection(cluster: salvage.image, into: gateway.catalog)
      selection.adoption.defersPlacement = true
      return try await adopt(selection, in: job) { task, _ in
        var ranges = task.ranges
        let feed: RowFeed = {
          let (bytes, left) = try await job.perform { [ranges] in
            var left = ranges
            return (try salvage.rows(firstOf: &left), left)
          }
          ranges = left
          return bytes
        }
        return try await load(task, from: feed, in: job)
      }
    }
  }
}
