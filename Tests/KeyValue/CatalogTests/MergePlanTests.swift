import Catalog
import Keys
import Schema
import TestSupport
import Testing
import Values

@Suite("Merged tablets in the catalog")
struct MergePlanTests {
  /// Of keys from all over: who has them. Ids of tablets change, so what counts is for which table they were made.
  private static func owners(in catalog: CatalogSnapshot) -> [[UInt8]: TableID?] {
    var owners: [[UInt8]: TableID?] = [:]
    for table in catalog.tables.values where table.isStored {
      for end in [0, 40, 80, 120, 160, 200, 255] as [UInt8] {
        let key = table.storage.keyPrefix + [end]
        owners[key] = catalog.tablet(of: key).map(\.table)
      }
    }
    return owners
  }

  /// Whatever is split and merged, finished or given up: each key has one tablet, made for the same table as before.
  @Test("Splits and merges leave each key with one tablet", arguments: Seed.sample(60))
  func coversAllKeys(seed: Seed) throws {
    var seed = seed
    var planned = PlannedCatalog(["aws.eu.a", "aws.eu.b", "aws.eu.c", "aws.eu.d"])
    for name in ["a", "b", "c"] { _ = try planned.table(name, in: TablespaceDescriptor.clusterName) }
    let before = Self.owners(in: planned.catalog)
    for step in 0..<60 {
      let catalog = planned.catalog
      let tablets = catalog.tablets.values.filter { !$0.isMerged }.sorted { $0.id < $1.id }
      let one = tablets[Int(seed.next() % UInt64(tablets.count))]
      let other = tablets.first { $0.lower == one.upper } ?? tablets[Int(seed.next() % UInt64(tablets.count))]
      switch seed.next() % 6 {
      case 0:
        try planned.apply(.splitTablet(one.id, .plan(key: one.lower + [UInt8(truncatingIfNeeded: seed.next())])))
      case 1:
        guard let split = one.split, one.successor == nil else { break }
        try planned.apply(
          .splitTablet(one.id, .finish(child: split.child, replicas: one.replicas.map(\.replica))))
      case 2, 3:
        do { try planned.apply(.mergeTablets(.plan(one.id, other.id))) } catch {
          #expect([.objectNotInPrerequisiteState, .undefinedObject].contains(error.state), "\(error), \(seed)")
        }
      case 4:
        try planned.apply(.mergeTablets(.finish(one.successor ?? one.id)))
      default: try planned.apply(.mergeTablets(.giveUp(one.successor ?? one.id)))
      }
      #expect(Self.owners(in: planned.catalog) == before, "step \(step), \(seed)")
      let parts = planned.catalog.map.parts
      #expect(
        parts.first?.range.lower == []
          && parts.last?.range.upper == StorageID.keys(of: TablespaceDescriptor.clusterID).upper,
        "step \(step), \(seed)")
      #expect(
        zip(parts, parts.dropFirst()).allSatisfy { $0.range.upper == $1.range.lower }, "step \(step), \(seed)")
      for tablet in planned.catalog.tablets.values {
        guard let successor = tablet.successor else { continue }
        #expect(planned.catalog.tablets[successor]?.bounds.isEmpty == true, "step \(step), \(seed)")
        #expect(planned.catalog.predecessors(of: successor).count == 2, "step \(step), \(seed)")
      }
    }
  }

  @Test("Two neighbours have one successor, which has their keys once it is finished")
  func merges() throws {
    var planned = PlannedCatalog(["aws.eu.a", "aws.eu.b", "aws.eu.c"])
    _ = try planned.table("t", in: TablespaceDescriptor.clusterName)
    let table = try #require(planned.catalog.table(schema: "public", name: "t"))
    let parts = planned.catalog.parts(of: table).map(\.tablet)
    try #require(parts.count == 2)
    // The order does not matter.
    try planned.apply(.mergeTablets(.plan(parts[1].id, parts[0].id)))
    let new = try #require(planned.catalog.tablets[parts[0].id]?.successor)
    #expect(planned.catalog.parts(of: table).map(\.tablet.id) == parts.map(\.id), "they have their keys until then")
    let again = #expect(throws: SQLError.self) { try planned.apply(.mergeTablets(.plan(parts[0].id, parts[1].id))) }
    #expect(again?.message == "tablet \(parts[0].id.rawValue) is being split or merged")
    try planned.apply(.splitTablet(parts[0].id, .plan(key: parts[0].lower + [1])))
    #expect(planned.catalog.tablets[parts[0].id]?.successor == new, "it is not cut meanwhile")

    try planned.apply(.mergeTablets(.finish(new)))
    #expect(planned.catalog.parts(of: table).map(\.tablet.id) == [new])
    let left = parts.compactMap { planned.catalog.tablets[$0.id] }
    #expect(left.count == 2 && left.allSatisfy { $0.isMerged && !planned.catalog.isCurrent($0) })
    try planned.apply(.mergeTablets(.giveUp(new)))
    #expect(planned.catalog.parts(of: table).map(\.tablet.id) == [new], "it is too late for that")
  }

  @Test("A merge that is given up leaves everything as it was")
  func givesUp() throws {
    var planned = PlannedCatalog(["aws.eu.a", "aws.eu.b", "aws.eu.c"])
    _ = try planned.table("t", in: TablespaceDescriptor.clusterName)
    let table = try #require(planned.catalog.table(schema: "public", name: "t"))
    let before = planned.catalog.tablets
    let parts = planned.catalog.parts(of: table).map(\.tablet.id)
    try planned.apply(.mergeTablets(.plan(parts[0], parts[1])))
    let new = try #require(planned.catalog.tablets[parts[0]]?.successor)
    try planned.apply(.mergeTablets(.giveUp(new)))
    #expect(planned.catalog.tablets == before)
    try planned.apply(.mergeTablets(.finish(new)))
    #expect(planned.catalog.tablets == before)
  }

  @Test("Tablets of different tables are not merged")
  func refusesStrangers() throws {
    var planned = PlannedCatalog(["aws.eu.a", "aws.eu.b", "aws.eu.c"])
    for name in ["t", "u"] { _ = try planned.table(name, in: TablespaceDescriptor.clusterName) }
    func tablets(_ name: String) throws -> [TabletID] {
      planned.catalog.parts(of: try #require(planned.catalog.table(schema: "public", name: name))).map(\.tablet.id)
    }
    let pair = (try tablets("t")[1], try tablets("u")[0])
    let error = #expect(throws: SQLError.self) { try planned.apply(.mergeTablets(.plan(pair.0, pair.1))) }
    #expect(error?.message == "tablets \(pair.0.rawValue) and \(pair.1.rawValue) are not neighbours")
  }
}
