import Foundation
import Server
import Testing

@Suite("What stops without a place")
struct OutageTests {
  private func status(silent: Set<Int> = []) throws -> StatusDocument {
    let eu = [1, 2, 3]
    let us = [4, 5, 6]
    var status = try SampleStatus.document(
      SampleStatus.euAndUS,
      tablespaces: [("eu", ["survive": "zone", "regions": "eu"]), ("us", ["survive": "zone", "regions": "us"])],
      tables: [
        ("kinds", "us", us), ("birds", "eu", eu), ("rings", "eu", eu), ("by_code", "us", us), ("sites", "eu", eu),
      ],
      silent: silent)
    let ids = status.tables.map(\.id)
    func link(to place: Int, isToReferenced: Bool = false, hasAction: Bool = false) throws -> StatusDocument.Link {
      let text = """
        {"foreignKey": "k", "relation": \(ids[place]), "isToReferenced": \(isToReferenced), "hasAction": \(hasAction)}
        """
      return try JSONDecoder().decode(StatusDocument.Link.self, from: Data(text.utf8))
    }
    status.tables[1].links = try [link(to: 0, isToReferenced: true), link(to: 2, hasAction: true)]
    status.tables[3].indexOf = ids[2]
    status.tables[4].links = try [link(to: 1)]
    for place in [0, 1, 3] { status.nodes[place].votesOnCatalog = true }
    return status
  }

  @Test("The forecast follows indexes, foreign keys and their actions")
  func forecast() throws {
    let status = try status()
    let outage = Outage(of: try status.nodes(at: "us"), in: status)
    #expect(outage.losses == ["region aws.us"] && !outage.stopsCatalog)
    #expect(
      outage.effects.map { "\($0.table) \($0.extent)" } == [
        "public.birds removals", "public.birds references", "public.kinds all", "public.rings writes",
      ])
    #expect(Outage(of: try status.nodes(at: "aws.eu"), in: status).stopsCatalog)
    #expect(Outage(of: try status.nodes(at: "us.a"), in: status).effects.isEmpty)
    for name in ["a", "mars", ""] { #expect(throws: ConfigurationError.self) { try status.nodes(at: name) } }
  }

  @Test("A global key needs all its partitions")
  func globalKey() throws {
    var status = try status()
    let key = status.tables[3].id
    for place in [0, 4] { status.tables[place].globalKeys = [key] }
    let effects = Outage(of: try status.nodes(at: "us"), in: status).effects
    #expect(effects.filter { $0.extent == .claims }.map(\.table) == ["public.sites"])
  }

  @Test("A global table without its majority is still read, also for references with proxy locks")
  func globalTable() throws {
    var status = try status(silent: [4, 5, 6])
    status.tablets[1].isGlobal = true
    func extents() -> [Outage.Effect.Extent] { Outage(of: [4, 5, 6], in: status).effects.map(\.extent) }
    #expect(extents() == [.removals, .references, .onlyWrites, .writes])
    status.tables[1].links?[0].isByProxy = true
    #expect(extents() == [.removals, .loads, .onlyWrites, .writes])
    #expect(ClusterDocument(status).alarms[0].text.contains("Only reads go on: public.kinds."))
  }

  @Test("The forecast names ANALYZE, advisory locks and temporary tables")
  func besideRows() throws {
    var status = try status()
    func effects() -> [String] {
      let outage = Outage(of: [4, 5, 6], in: status)
      return (outage.effects.filter { $0.extent == .statistics } + outage.effectsOnDatabases).map {
        "\($0.table) \($0.extent)"
      }
    }
    #expect(effects() == [])
    for place in [0, 4] { status.tables[place].partitionOf = 7 }
    status.databaseTablespaces = ["far": "us", "near": "eu"]
    #expect(effects() == ["public.sites statistics", "database far advisoryLocks"])
    status.tablespaces.removeFirst()
    #expect(effects().last == "database far temporaryTables")
  }

  @Test("An outage has one alarm")
  func alarm() throws {
    #expect(
      ClusterDocument(try status(silent: [4, 5, 6])).alarms.map(\.text) == [
        "region aws.us does not answer. Stopped: public.kinds. Some writes fail: public.birds, public.rings. "
          + "Start or reconnect nodes 4, 5, 6; after a loss for good, see Recovery in the manual."
      ])
    let alarms = ClusterDocument(try status(silent: [1, 2])).alarms
    #expect(alarms.count == 1 && alarms[0].text.contains("all tables have stopped"))
  }
}
