import Expressions
import Keys
import Operations
import Plan
import Schema
import Tablet
import Values

/// Queries for a tablet's leader.
extension Sample {
  static func leaderReads() throws -> [Sample] {
    let table = Example.table([.int4, .int4])
    let catalog = CatalogSnapshot(version: 1, tables: [table.id: table], tablets: [:], nodes: [:])
    let keys = KeyPlanner(table: table).plan(.inList(Example.number, [.parameter(0, .int4), Example.one])).keys
    let scan = PlanNode(
      .scan(
        TableScan(.table(table, keys), filter: Example.condition, output: .rows([Example.number]), direction: .backward)
      ))
    let outer = [OuterValue(parameter: 1, value: Example.number)]
    let inner = InnerPlan(PlanNode(.append([scan, scan])), outer)
    var root = PlanNode(.join(scan, JoinStep(.left, eachRow: inner, inBatches: nil)))
    let exists = Subplan(InnerPlan(PlanNode(.result), []), .exists, where: Example.condition, inBatches: nil)
    root = PlanNode(.subplan(root, exists))
    root = PlanNode(.project(root, filter: nil, [Example.number]))
    root = PlanNode(.group(root, by: [Example.number], []))
    root = PlanNode(.unique(PlanNode(.sort(root, [SortKey(column: 0, descending: true, nullsFirst: false)])), [0]))
    var query = SelectPlan(allOf: .nothing, [])
    query.limit = .constant(.int8(5), .int8)
    let first = InitPlan(scan, .array(of: .int4), parameter: 2, around: nil)
    root = PlanNode(.initPlan(first, body: PlanNode(.limit(root, RowLimit(of: query)))))

    var request = RemoteLeaderRequest(
      tablet: TabletID(1_001), planID: RequestID(client: 7, sequence: 8), plan: [9],
      arguments: PlanArguments(
        parameters: [.int4(1), .null],
        session: SessionContext(statementTime: 2, transactionTime: 1, settings: .standard)))
    (request.time, request.listsKeys) = (Example.time, true)
    request.transaction = TransactionReference(id: Example.transaction, epoch: 4)
    var wider = request
    wider.reach = LeaderRequest.Reach(
      catalogVersion: 5, transactions: [TabletID(1_002): TransactionReference(id: Example.transaction, epoch: 6)])
    var answer = LeaderAnswer(node: NodeID(2))
    (answer.rows, answer.time, answer.rowsRead) = ([[.int4(1)]], Example.time, 3)
    answer.keys = [(table.id, .ranges([Example.range]))]
    return [
      Sample("leader plan", bytes: QueryTree(root: root, parameterCount: 3).encoded()) {
        try QueryTree(decoding: $0, in: catalog).encoded()
      },
      Sample("leader read", bytes: request.encoded()) { try RemoteLeaderRequest(decoding: $0).encoded() },
      Sample("leader read of several tablets", bytes: wider.encoded()) {
        try RemoteLeaderRequest(decoding: $0).encoded()
      },
      Sample("leader read answer", bytes: RemoteLeaderRequest.encoded(.done(answer))) {
        RemoteLeaderRequest.encoded(try RemoteLeaderRequest.answer(decoding: $0))
      },
    ]
  }
}
