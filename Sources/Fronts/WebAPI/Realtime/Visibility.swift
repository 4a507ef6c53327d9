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

  /// Subscribers with the same question share one query.
  private struct Question: Hashable {
    var table: Int
    var role: RoleID
    /// Nil where no policy applies.
    var token: ObjectIdentifier?
    var filter: ChangeFilter
  }

  private struct Asked {
    var question: Question
    var caller: Caller
    /// How many questions its socket has asked before it.
    var rank: Int
  }

  /// A binding that covers a table of the batch.
  private struct Interest {
    var binding: Binding
    var table: Int
    var question: Int
  }

  private struct TestKey: Hashable {
    var table: TableID
    var filter: ChangeFilter.Form
  }

  private let services: APIServices
  private let tester: RowTester
  private var tests: [TestKey: RowTest] = [:]
  private var watch = CatalogWatch()

  private static let testsMax = 1_000

  init(_ services: APIServices) {
    self.services = services
    tester = RowTester(services)
  }

  func stop() async { await tester.stop() }

  // MARK: At a join

  /// - Throws: where a binding could never get a change.
  func check(_ request: JoinRequest, for caller: Caller) async throws(SQLError) {
    try await services.queryLoop.compute { [self] () throws(SQLError) in
      let catalog = services.catalog
      let published = try PublishedTables(in: catalog)
      let rights = services.facts.rights(of: caller.roleID, in: catalog)
      if let since = request.since { try published.requireSameDefinitions(since: since.time) }
      for binding in request.bindings {
        guard let table = try published.table(of: binding) else { continue }
        try published.requireSelectable(binding.columns ?? [], of: table, by: rights)
        let probe = try query(on: Array("[]".utf8)[...], filteredCount: 0, of: table, binding.filter, for: caller)
        _ = try await tester.run([.success(probe)])[0].get()
      }
    }
  }

  // MARK: For a batch

  func deliveries(of batch: [RowChange], to members: [ChangeFeed.Member]) async -> [(RealtimeChannel, Delivery)] {
    do throws(SQLError) {
      return try await services.queryLoop.compute { [self] () throws(SQLError) in try await decide(batch, members) }
    } catch {
      return members.map { ($0.channel, Delivery(failure: error)) }
    }
  }

  private func decide(_ batch: [RowChange], _ members: [ChangeFeed.Member]) async throws(SQLError)
    -> [(RealtimeChannel, Delivery)]
  {
    try await services.logins.requireCurrentRoles()
    var catalog = services.catalog
    let facts = services.facts
    let tables = Dictionary(grouping: batch.indices) { ObjectIdentifier(batch[$0].table) }.values.compactMap {
      TableBatch($0, of: batch, in: catalog)
    }
    var results: [(RealtimeChannel, Delivery)] = []
    var numbers: [Question: Int] = [:]
    var questions: [Asked] = []
    var ranks: [ObjectIdentifier: Int] = [:]
    var audience: [(member: ChangeFeed.Member, role: RoleID, interests: [Interest])] = []
    for member in members where member.start <= batch[batch.count - 1].transaction.commit {
      var caller: Caller?
      var interests: [Interest] = []
      do throws(SQLError) {
        for (place, table) in tables.enumerated() {
          for binding in member.channel.request.bindings
          where binding.covers(schema: table.changed.schema, table: table.changed.name)
            && table.places.contains(where: { binding.kind ?? batch[$0].kind == batch[$0].kind })
          {
            let known = if let caller { caller } else { try member.channel.caller() }
            caller = known
            let question = Question(
              table: place, role: known.roleID,
              token: table.table.traits.hasRowSecurity ? known.token.map(ObjectIdentifier.init) : nil,
              filter: binding.filter)
            let rank = ranks[ObjectIdentifier(member.channel.outbox)] ?? 0
            ranks[ObjectIdentifier(member.channel.outbox)] = rank + 1
            let number = numbers[question] ?? questions.count
            if number == questions.count {
              numbers[question] = number
              questions.append(Asked(question: question, caller: known, rank: rank))
            }
            questions[number].rank = min(rank, questions[number].rank)
            interests.append(Interest(binding: binding, table: place, question: number))
          }
        }
      } catch {
        results.append((member.channel, Delivery(failure: error)))
        continue
      }
      if let caller { audience.append((member, caller.roleID, interests)) }
    }
    let answers = await answers(to: questions, about: tables)

    // The queries may have seen other columns or policies than `tables` has.
    try await services.logins.requireCurrentRoles()
    catalog = services.catalog
    if tables.contains(where: { $0.hasChanged(in: catalog) }) { return try await decide(batch, members) }
    var messages = Messages(of: batch, tables, in: catalog, facts: facts)
    for (member, role, interests) in audience {
      var found: [(place: Int, binding: Int, data: [UInt8])] = []
      var delivery = Delivery()
      for interest in interests {
        do throws(SQLError) {
          found += try messages.all(
            for: interest.binding, of: role, table: interest.table, passing: try answers[interest.question].get(),
            from: member.start)
        } catch  where error.state == .insufficientPrivilege {
          // A binding for all tables gets those that its role may read.
          if interest.binding.table != nil { delivery.refusals.append((interest.binding.id, error)) }
        } catch {
          delivery.failure = error
        }
      }
      if interests.count > 1 { found.sort { ($0.place, $0.binding) < ($1.place, $1.binding) } }
      if delivery.failure == nil { delivery.changes = found.map { ($0.binding, $0.data) } }
      if !found.isEmpty || !delivery.refusals.isEmpty || delivery.failure != nil {
        results.append((member.channel, delivery))
      }
    }
    return results
  }

  /// The questions of the sockets with the fewest come first, so a socket with many takes time only from itself.
  private func answers(to questions: [Asked], about tables: [TableBatch]) async -> [Result<Set<Int>, SQLError>] {
    let rows = tables.indices.map { place in
      tables[place].rows(for: questions.lazy.filter { $0.question.table == place }.map(\.question.filter))
    }
    let order = questions.indices.sorted { questions[$0].rank < questions[$1].rank }
    let queries = order.map { place in
      let question = questions[place].question
      let batch = tables[question.table]
      return Result { () throws(SQLError) in
        try query(
          on: try rows[question.table].get(), filteredCount: batch.places.count, of: batch.table, question.filter,
          for: questions[place].caller)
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
    .insufficientPrivilege: "permission denied", .configurationLimitExceeded: "the filters and policies take too long",
  ]

  private func query(
    on rows: ArraySlice<UInt8>, filteredCount: Int, of table: TableDescriptor, _ filter: ChangeFilter,
    for caller: Caller
  ) throws(SQLError) -> RowTester.Query {
    let test = try test(of: table, filter.form)
    return RowTester.Query(
      test: test, parameters: test.parameters(rows: rows, filteredCount: filteredCount, filter), caller: caller)
  }

  private func test(of table: TableDescriptor, _ filter: ChangeFilter.Form) throws(SQLError) -> RowTest {
    let catalog = services.catalog
    if watch.sees(changeIn: catalog) || tests.count > Self.testsMax { tests = [:] }
    let key = TestKey(table: table.id, filter: filter)
    if let known = tests[key] { return known }
    do {
      let test = try RowTest(
        of: catalog.tables[table.id] ?? table, filter: filter, in: APICatalog(catalog, facts: services.facts))
      tests[key] = test
      return test
    } catch { throw SQLError(error) }
  }
}
