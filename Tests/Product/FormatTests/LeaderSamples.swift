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
    let columns = [PlanColumn(0, .int4)]
    func node(_ operation: PlanNode.Operation, _ inputs: PlanNode...) -> PlanNode {
      PlanNode(operation, inputs, columns: columns)
    }
    let scan = node(
      .scan(
        TableScan(.table(table, keys), filter: Example.condition, output: .rows([Example.number]), direction: .backward)
      ))
    let order = [SortKey(column: 0, descending: true, nullsFirst: false)]
    let loop = NestedLoop(
      .exists(PlanColumn(1, .boolean)), [OuterValue(parameter: 1, value: Example.number)], premise: Example.condition)
    let join = HashJoin(.left, keys: [JoinKey(left: Example.number, right: Example.number)], condition: nil)
    var root = node(.nestedLoop(loop), scan, node(.append(order: order), scan, scan))
    root = node(.hashJoin(join), root, node(.values([[Example.one]])))
    root = node(.group(Grouping(by: [Example.number], [])), node(.project(filter: nil, [Example.number]), root))
    root = node(.unique([0]), node(.sort(order, presortedCount: 0), root))
    root = node(.initPlan(parameters: [2]), scan, node(.limit(RowLimit(limit: .constant(.int8(5), .int8))), root))
    let working = KeptTable(name: "", columns: [], rows: .working)
    var ranks = RowLimit(limit: .constant(.int8(5), .int8))
    ranks.ties = order
    ranks.countsTiesOnce = true
    let recursion = node(.recursion(working: working, isAll: false), scan, node(.limit(ranks), node(.common(working))))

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
      Sample("physical plan", bytes: QueryTree(root, parameterCount: 3).encoded(isCounted: false)) {
        try QueryTree.decoding($0, in: catalog).tree.encoded(isCounted: false)
      },
      Sample("physical plan of a recursion", bytes: QueryTree(recursion, parameterCount: 1).encoded(isCounted: false)) {
        try QueryTree.decoding($0, in: catalog).tree.encoded(isCounted: false)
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
