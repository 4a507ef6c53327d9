import Plan
import Routing
import Schema
import Testing

@Suite("The route of a statement")
struct RoutingTests {
  private static func situation(_ change: (inout SessionSituation) -> Void = { _ in }) -> SessionSituation {
    var situation = SessionSituation()
    situation.endsTransaction = true
    change(&situation)
    return situation
  }

  /// All routes that are tried if each one declines.
  private func routes(
    _ shape: StatementShape, home: HomePlace = .nowhere, in situation: SessionSituation = situation()
  ) -> [Route] {
    var history = RouteHistory()
    var routes: [Route] = []
    while true {
      let route = Routing.route(of: shape, home: home, in: situation, after: history)
      routes.append(route)
      if case .gateway = route { return routes }
      history.noteDeclined(route)
    }
  }

  @Test("A leader or a home is asked once, and the gateway comes last")
  func order() {
    #expect(routes(StatementShape(fitsLeaderQuery: true)) == [.leaderQuery, .gateway(.declined)])
    #expect(routes(StatementShape(fitsLeaderWrite: true), home: .elsewhere([])) == [.leaderWrite, .gateway(.declined)])
    #expect(routes(StatementShape(), home: .elsewhere([])) == [.home, .gateway(.declined)])
    let drawing = StatementShape(fitsLeaderWrite: true, drawsValues: true)
    #expect(routes(drawing, home: .elsewhere([])) == [.home, .leaderWrite, .gateway(.declined)])
    #expect(routes(drawing, home: .here) == [.leaderWrite, .gateway(.declined)])
    #expect(routes(StatementShape()) == [.gateway(.plan)])
    #expect(routes(StatementShape(), home: .here) == [.gateway(.leadsRows)])
  }

  @Test("No leader answers for the past")
  func past() {
    let past = Self.situation { $0.readsPast = true }
    #expect(routes(StatementShape(fitsLeaderQuery: true), in: past) == [.gateway(.readsPast)])
    #expect(routes(StatementShape(), home: .elsewhere([]), in: past) == [.gateway(.readsPast)])
  }

  @Test("A query that is alone goes to its leader only before it has a transaction")
  func snapshot() {
    let query = StatementShape(fitsLeaderQuery: true)
    var begun = Self.situation { $0.hasTransaction = true }
    #expect(routes(query, in: begun) == [.gateway(.hasSnapshot)])
    #expect(routes(StatementShape(fitsLeaderQuery: true, looksInRegion: true)) == [.gateway(.hasSnapshot)])
    begun.endsTransaction = false
    #expect(routes(query, in: begun).first == .leaderQuery)
  }

  @Test(
    "A block's query needs no transaction only at READ COMMITTED, outside of functions and before the block has one")
  func queryOfBlock() {
    func asksFirst(_ change: (inout SessionSituation) -> Void = { _ in }) -> Bool {
      var situation = SessionSituation()
      situation.isInBlock = true
      change(&situation)
      return Routing.asksLeaderFirst(StatementShape(fitsLeaderQuery: true), in: situation)
    }
    #expect(asksFirst())
    #expect(!asksFirst { $0.isolation = .repeatableRead })
    #expect(!asksFirst { $0.isInFunction = true })
    #expect(!asksFirst { $0.hasTransaction = true })
    #expect(!asksFirst { $0.readsPast = true })
    #expect(!asksFirst { $0.allowsStaleRows = true })
    #expect(!asksFirst { $0.isHomeRegionOnly = true })
  }

  @Test("The reason names all that keeps a statement in its session")
  func ties() {
    let route = routes(StatementShape(), home: .elsewhere([.openPortals, .temporaryTables]))
    #expect(route.map(\.description) == ["gateway (the session has temporary tables, a cursor is open)"])
  }

  @Test("Only one read or write that ends its transaction needs none of the data plane")
  func transactions() {
    func stands(_ access: RowAccess, writes: Bool = true, _ change: (inout SessionSituation) -> Void)
      -> Bool
    {
      Routing.standsForTransaction(access, writes: writes, in: Self.situation(change))
    }
    #expect(stands(.search) { _ in })
    #expect(!stands(.several) { _ in })
    #expect(!stands(.search) { $0.isolation = .repeatableRead })
    #expect(!stands(.single) { $0.endsTransaction = false })
    #expect(!stands(.single) { $0.isHomeRegionOnly = true })
    #expect(!stands(.single) { $0.hasLockTimeout = true })
    #expect(stands(.single, writes: false) { $0.hasLockTimeout = true })
  }

  @Test("A query without a table fixes the snapshot of a block")
  func noTable() {
    var block = Self.situation { $0.isInBlock = true }
    #expect(!Routing.joinsTransaction(.none, in: block))
    block.isolation = .repeatableRead
    #expect(Routing.joinsTransaction(.none, in: block))
  }
}
