import Changes
import Keys
import RestQueries
import Runtime
import Schema
import SessionState
import Tokens
import Values

/// Decides which changed rows and columns each subscriber gets, by queries under its own role and claims.
final class Visibility: @unchecked Sendable {
  // `@unchecked`: only the services' query loop uses the variables.

  private struct TestKey: Hashable {
    var table: TableID
    var filter: ChangeFilter.Form
  }

  private let services: APIServices
  private let tester: RowTester
  private var tests: [TestKey: RowTest] = [:]
  private var testBytes = 0
  private var watch = CatalogWatch()

  private static let testBytesMax = 4 << 20

  init(_ services: APIServices) {
    self.services = services
    tester = RowTester(services)
  }

  func stop() async { await tester.stop() }

  // MARK: At a join

  /// - Throws: where a binding could never get a change.
  func check(_ request: ChannelJoin, for caller: APICaller) async throws(SQLError) {
    try await services.queryLoop.compute { [self] () throws(SQLError) in
      let catalog = services.catalog
      let published = try PublishedTables(in: catalog)
      let rights = services.facts.rights(of: caller.roleID, in: catalog)
      if let since = request.since { try published.requireSameDefinitions(since: since.time) }
      for binding in request.bindings {
        guard let table = try published.table(of: binding) else {
          try binding.requireKnownNames(in: catalog)
          continue
        }
        try published.requireSelectable(binding.columns ?? [], of: table, by: rights)
        let probe = try query(on: Array("[]".utf8)[...], filteredCount: 0, of: table, binding.filter, for: caller)
        guard case .failure(var error) = await tester.run([.success(probe)])[0] else { continue }
        if error.state == .insufficientPrivilege, table.traits.hasRowSecurity {
          error.hint = "In live changes, policies have only the privileges that the table's owner has too."
        }
        throw error
      }
    }
  }

  // MARK: For a batch

  /// A policy that reads rows has to allow an earlier change also as of its commit. One query has one time, so each transaction is then a
  /// batch of its own.
  func parts(ofLate batch: [LiveChange]) -> [[LiveChange]] {
    let catalog = services.catalog
    guard batch.contains(where: { catalog.tables[$0.table.id]?.hasReadingPolicies == true }) else { return [batch] }
    return Dictionary(grouping: batch, by: \.transaction.commit).sorted { $0.key < $1.key }.map(\.value)
  }

  /// - Parameter isLate: whether the batch is one of `parts(ofLate:)`.
  func deliveries(of batch: [LiveChange], to members: [ChangeFeed.Member], isLate: Bool) async -> [(
    RealtimeChannel, Delivery
  )] {
    do throws(SQLError) {
      return try await services.queryLoop.compute { [self] () throws(SQLError) in
        try await decide(batch, members, isLate: isLate)
      }
    } catch {
      return members.map { ($0.channel, Delivery(failure: error)) }
    }
  }

  private func decide(_ batch: [LiveChange], _ members: [ChangeFeed.Member], isLate: Bool) async throws(SQLError)
    -> [(RealtimeChannel, Delivery)]
  {
    try await services.logins.requireCurrentRoles()
    let before = services.catalog
    let tables = Dictionary(grouping: batch.indices) { ObjectIdentifier(batch[$0].table) }.values.compactMap {
      TableBatch($0, of: batch, in: before)
    }
    let audience = Audience(of: batch, tables, among: members)
    var answers = await answers(to: audience.questions, about: tables)
    if isLate { await narrow(&answers, to: audience.questions, about: tables, asOf: batch[0].transaction.time) }

    // The queries may have seen other columns or policies than `tables` has.
    try await services.logins.requireCurrentRoles()
    let catalog = services.catalog
    if tables.contains(where: { $0.hasChanged(in: catalog) }) {
      return try await decide(batch, members, isLate: isLate)
    }
    if isLate { try PublishedTables(in: catalog).requireSameDefinitions(since: batch[0].transaction.time) }
    var messages = Messages(of: batch, tables, in: catalog, facts: services.facts, memory: services.memory)
    return audience.rejected.map { ($0.channel, Delivery(failure: $0.error)) }
      + audience.listeners.compactMap { listener in
        messages.delivery(to: listener, given: answers).map { (listener.member.channel, $0) }
      }
  }

  /// Leaves the rows that the policies allowed at an earlier time, too.
  private func narrow(
    _ known: inout [Result<Set<Int>, SQLError>], to questions: [Audience.Asked], about tables: [TableBatch],
    asOf time: HybridTime
  ) async {
    let open = questions.indices.filter { place in
      tables[questions[place].question.table].table.hasReadingPolicies && (try? known[place].get())?.isEmpty == false
    }
    if open.isEmpty { return }
    for (place, earlier) in zip(open, await answers(to: open.map { questions[$0] }, about: tables, asOf: time)) {
      known[place] = known[place].flatMap { present in earlier.map { present.intersection($0) } }
    }
  }

  /// The questions of the sockets with the fewest come first, so a socket with many takes time only from itself.
  private func answers(to questions: [Audience.Asked], about tables: [TableBatch], asOf time: HybridTime? = nil) async
    -> [Result<Set<Int>, SQLError>]
  {
    let rows = tables.indices.map { place in
      tables[place].rows(for: questions.lazy.filter { $0.question.table == place }.map(\.question.filter))
    }
    let order = questions.indices.sorted { questions[$0].rank < questions[$1].rank }
    let queries = order.map { place in
      let question = questions[place].question
      let batch = tables[question.table]
      return Result { () throws(SQLError) -> RowTester.Query in
        var asked = try query(
          on: try rows[question.table].get(), filteredCount: batch.places.count, of: batch.table, question.filter,
          for: questions[place].caller)
        asked.time = time
        return asked
      }
    }
    return zip(order, await tester.run(queries)).sorted { $0.0 < $1.0 }.map { place, answer in
      answer.mapError { error in
        // The message of an error may quote a value of a row that the subscriber must not see.
        let reason = Self.reasons[error.state] ?? "a policy or the filter has failed"
        let table = tables[questions[place].question.table].table.name
        return SQLError(error.state, "\(reason) for the changes of table \(table) (SQLSTATE \(error.state.code))")
      }
    }
  }

  private static let reasons: [SQLState: String] = [
    .insufficientPrivilege: "permission denied, to the subscriber or to the owner of the policies,",
    .configurationLimitExceeded: "the filters and policies take too long",
  ]

  private func query(
    on rows: ArraySlice<UInt8>, filteredCount: Int, of table: TableDescriptor, _ filter: ChangeFilter,
    for caller: APICaller
  ) throws(SQLError) -> RowTester.Query {
    let test = try test(of: table, filter)
    return RowTester.Query(
      test: test, parameters: test.parameters(rows: rows, filteredCount: filteredCount, filter), caller: caller,
      owner: table.access.owner)
  }

  private func test(of table: TableDescriptor, _ filter: ChangeFilter) throws(SQLError) -> RowTest {
    let catalog = services.catalog
    if watch.sees(changeIn: catalog) || testBytes > Self.testBytesMax {
      tests = [:]
      testBytes = 0
    }
    let key = TestKey(table: table.id, filter: filter.form)
    if let known = tests[key] { return known }
    do {
      let test = try RowTest(
        of: catalog.tables[table.id] ?? table, filter: filter.form, in: APICatalog(catalog, facts: services.facts))
      tests[key] = test
      testBytes += 1_000 + test.sql.utf8.count + filter.byteCount
      return test
    } catch { throw SQLError(error) }
  }
}
