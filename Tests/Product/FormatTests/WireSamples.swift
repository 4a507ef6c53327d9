import Batches
import Catalog
import CatalogChanges
import Coding
import Definitions
import Executor
import Expressions
import Histograms
import Keys
import MVCC
import NIOCore
import Operations
import Raft
import Schema
import Server
import SessionRegistry
import SessionState
import Tablet
import Testing
import Traces
import Transactions
import Transport
import Values

/// What nodes send each other.
extension Sample {
  static func frames() throws -> [Sample] {
    func encode(_ frame: Frame) -> [UInt8] {
      var buffer = ByteBuffer()
      frame.write(to: &buffer)
      return Array(buffer.readableBytesView)
    }
    let frame = Frame(kind: .request, selector: 2, id: 3, time: Example.time, argument: 4, payload: [5, 6])
    let context = try #require(
      TraceContext(traceparent: "00-0102030405060708090a0b0c0d0e0f10-1112131415161718-01".utf8))
    var traced = frame
    (traced.kind, traced.payload) = (.tracedRequest, context.bytes + frame.payload)
    var introduction = Introduction(
      identity: NodeIdentity(cluster: ClusterID(high: 8, low: 9), node: NodeID(2), incarnation: 7),
      recipient: NodeID(3), address: "h:1", progress: 500)
    introduction.versions = NodeVersions(known: 10...10)
    var gap = MessageGap()
    gap.add([1, 2], at: 7)
    gap.add(nil, at: 9)
    return [
      Sample("frame", bytes: encode(frame)) { bytes in
        var decoder = FrameDecoder(payloadBytesMax: 100)
        decoder.append(ByteBuffer(bytes: bytes))
        let frame = try decoder.next()
        return encode(try #require(frame))
      },
      Sample("traced request", bytes: encode(traced)) { bytes in
        var decoder = FrameDecoder(payloadBytesMax: 100)
        decoder.append(ByteBuffer(bytes: bytes))
        let next = try decoder.next()
        var frame = try #require(next)
        let context = try #require(TraceContext(bytes: frame.payload))
        frame.payload = context.bytes + frame.payload.dropFirst(TraceContext.byteCount)
        return encode(frame)
      },
      try Sample("message gap", gap) {
        $0.write($1.ages(at: 10))
      } read: {
        try MessageGap($0.read(), now: 10)
      },
      Sample("introduction", bytes: introduction.encoded()) { try Introduction(decodingStartOf: $0).encoded() },
    ]
  }

  static func tabletMessages() throws -> [Sample] {
    let (tablet, id, request) = (TabletID(1_005), Example.transaction, RequestID(client: 3, sequence: 9))
    let (ranges, points) = (KeySelection.ranges([Example.range]), KeySelection.points([[1], [4]]))
    let read = TableRead(
      table: TableID(16_384), schemaVersion: 3, selection: ranges,
      pipeline: RowPipeline(filter: nil, output: .rows(projection: [Example.number], limit: nil)), isOrdered: true)
    let assignments = [Assignment(column: 1, value: Example.one)]
    func rows(_ mutation: Mutation) -> MutateRequest.Payload {
      .rows(TableMutation(table: TableID(16_384), schemaVersion: 3, mutation: mutation, returning: [Example.number]))
    }
    var ordered = RowLocking(strength: .update, policy: .skipLocked)
    ordered.order = [[4], [1]]
    let payloads: KeyValuePairs<String, MutateRequest.Payload> = [
      "insert": rows(.insert(rows: [[.int4(1), .null]], onConflict: .fail)),
      "upsert": rows(.insert(rows: [[.int4(1)]], onConflict: .update(assignments, filter: Example.condition))),
      "update": rows(.update(points, filter: Example.condition, assignments)),
      "delete": rows(.delete(ranges, filter: nil)),
      "lock": .lock(read, RowLocking(strength: .keyShare, policy: .skipLocked)),
      "ordered lock": .lock(read, ordered),
      "documents": .documents(Example.documents),
      "run": .run(Ingestion(relation: TableID(16_384), version: 3, snapshot: Example.time, run: run)),
    ]
    let context = TransactionContext(
      id: id, isolation: .serializable, readTime: Example.later, statement: 7, oldestRunning: 6, lastKept: 5, epoch: 4,
      lockTimeoutMilliseconds: 300)
    var mutations = payloads.map { name, payload in
      var request = MutateRequest(tablet: tablet, id: request, floor: 8, payload: payload, transaction: context)
      if case .run = payload { request.transaction = nil }
      return Sample(name, bytes: request.encoded()) { try MutateRequest(decoding: $0).encoded() }
    }
    var blind = TableMutation(
      table: TableID(16_384), schemaVersion: 3, mutation: .insert(rows: [[.int4(1)]], onConflict: .fail), returning: nil
    )
    blind.isBlind = true
    let held = HeldKeys(
      table: TableID(16_384), schemaVersion: 3, keys: [[1, 2]],
      locking: RowLocking(strength: .keyShare, policy: .waitOnly))
    var telling = RowLocking(strength: .noKeyUpdate, policy: .wait)
    telling.tellsVersionsSince = SavepointMark(sequence: 6)
    var keeping = RowLocking(strength: .share, policy: .noWait)
    keeping.keptKey = [1, 2]
    var following = TableMutation(
      table: TableID(16_384), schemaVersion: 3, mutation: .delete(points, filter: nil), returning: nil)
    following.followsRows = true
    var early = blind
    early.hasEarlyRows = true
    let wholes: [(String, MutateRequest.Payload, MutateRequest.Whole?)] = [
      ("blind write", .rows(blind), nil),
      ("write of early rows", .rows(early), nil),
      ("lock that is kept", .lock(read, keeping), nil),
      ("waiting probe", .lock(read, KeyProbe.waiting.locking), nil),
      ("brief probe", .lock(read, KeyProbe.brief(milliseconds: 150).locking), nil),
      ("lock with versions", .lock(read, telling), nil),
      ("lock that follows rows", .lock(read, RowLocking(strength: .update, policy: .wait, followsRows: true)), nil),
      ("delete that follows rows", .rows(following), nil),
      ("step alone", rows(.delete(points, filter: nil)), MutateRequest.Whole(catalogVersion: 9, keySource: read)),
      ("held keys", .hold(held), MutateRequest.Whole(catalogVersion: 9)),
    ]
    mutations += wholes.map { name, payload, whole in
      let request = MutateRequest(tablet: tablet, id: request, floor: 8, payload: payload, whole: whole)
      return Sample(name, bytes: request.encoded()) {
        try MutateRequest(decoding: $0).encoded()
      }
    }
    let commit = CommitStep(
      id: request, floor: 8, lastKept: 4, participants: [TabletID(1_006)], after: Example.time, time: Example.later,
      readSet: CommitStep.ReadSet(selections: [points], time: Example.time))
    let steps: KeyValuePairs<String, TransactionStep> = [
      "prepare": .prepare(anchor: TabletID(1_006), lastKept: 7), "commit": .commit(commit),
      "validate": .validate([ranges], after: Example.time, through: Example.later),
      "roll back": .rollBack(to: 3, through: 5),
      "abort": .abort, "resolve": .resolve(commitTime: Example.later), "forget": .forget([id]),
      "settle": .settle(request),
      "drain": .drain, "surrender": .surrender(to: TabletID(1_008), after: [1]), "use": .use, "status": .status,
      "binding prepare": .prepare(
        anchor: TabletID(1_006), lastKept: 7,
        binding: PrepareBinding(id: request, floor: 8, participants: [tablet, TabletID(1_006)])), "inquire": .inquire,
    ]
    var stepRequests = steps.map { name, step in
      let request = TransactionRequest(tablet: tablet, transaction: id, epoch: 4, step: step)
      return Sample("\(name) step", bytes: request.encoded()) { try TransactionRequest(decoding: $0).encoded() }
    }
    let joined = MessageBatch.joined(stepRequests.prefix(2).map(\.bytes))
    stepRequests.append(
      Sample("steps of one node", bytes: joined) { MessageBatch.joined(try MessageBatch.parts(of: $0)) })
    var ofPartition = SQLError(.checkViolation, "m")
    ofPartition.partition = 3
    let answers: KeyValuePairs<String, TabletAnswer<TransactionAnswer>> = [
      "error in a partition": .failed(ofPartition),
      "done": .done(.done), "time": .done(.time(Example.time)), "committed": .done(.status(.committed(Example.time))),
      "unprepared": .done(.unprepared), "error": .failed(SQLError(.internalError, "m", detail: "d", hint: "h")),
      "not leader": .notLeader(hint: NodeID(2)), "not ready": .notReady, "no room": .noRoom, "moved": .moved,
      "unknown tablet": .unknownTablet, "schema mismatch": .schemaMismatch(version: 3),
      "outcome unknown": .outcomeUnknown, "split": .done(.split([TabletID(1_007)])),
      "bound": .done(.prepareState(.bound(Example.time))), "never bound": .done(.prepareState(.never)),
      "bound and committed": .done(.prepareState(.committed(Example.time))),
      "perhaps bound": .done(.prepareState(.unknown)),
    ]
    let stepAnswers = answers.map { name, answer in
      Sample("\(name) answer", bytes: answer.encoded { $0.write($1) }) { bytes in
        try TabletAnswer(decoding: bytes) { reader throws(CodingError) in try reader.readTransactionAnswer() }
          .encoded { $0.write($1) }
      }
    }
    let reading = ReadRequest(
      tablet: tablet, read: read, time: Example.time, resume: [1], maxRows: 10, maxBytes: 300,
      transaction: TransactionReference(id: id, epoch: 4))
    var marked = reading
    marked.read.ownWritesThrough = SavepointMark(sequence: 5)
    var limited = reading
    limited.read.rowsOfRangeMax = 3
    let values = try Example.values()
    var batch = BatchBuilder(types: values.map(\.type.kind), places: Array(values.indices))
    batch.append(values.map(\.value), at: Array(values.indices))
    let membership = MembershipRequest(tablet: tablet, change: .vote([1, 2]))
    let probe = DeadlockProbe(path: [id], target: id)
    var export = ExportRequest(tablet: tablet, ranges: [.everything], since: Example.time, time: Example.later)
    export.hasFormerRows = true
    return try mutations + stepRequests + stepAnswers + leaderReads() + redisMessages() + [
      Sample("read", bytes: reading.encoded()) { try ReadRequest(decoding: $0).encoded() },
      Sample("read of the first rows of each range", bytes: limited.encoded()) {
        try ReadRequest(decoding: $0).encoded()
      },
      Sample("read through a mark", bytes: marked.encoded()) { try ReadRequest(decoding: $0).encoded() },
      Sample("snapshot time", bytes: SnapshotTimeRequest(tablet: tablet, ranges: [.everything], waits: true).encoded())
      {
        try SnapshotTimeRequest.all(decoding: $0).flatMap { $0.encoded() }
      },
      Sample("snapshot time answer", bytes: SnapshotTimeRequest.encoded(.done(Example.time))) {
        SnapshotTimeRequest.encoded(try SnapshotTimeRequest.answer(decoding: $0))
      },
      Sample("batch", batch.finish(), write: { $0.write($1) }, read: { try $0.readBatch() }),
      Sample(
        "mutate answer", MutateAnswer(result: .none, epoch: 3, pendingBytes: 4, locksRows: true, contenderCount: 5),
        write: { $0.write($1) }, read: { try $0.readMutateAnswer() }),
      Sample(
        "wait report", WaitReport(waiting: id, statement: 7, blockers: [id], tablet: tablet, table: TableID(16_384)),
        write: { $1.write(to: &$0) }, read: { try WaitReport(from: &$0) }),
      Sample("membership request", bytes: membership.encoded()) {
        try MembershipRequest(decodingStartOf: $0).encoded()
      },
      Sample(
        "membership", Membership(voters: [1, 2], learners: [3], caughtUp: [1], isSettled: true),
        write: { $1.write(to: &$0) }, read: { try Membership(from: &$0) }),
      Sample("export with former rows", bytes: export.encoded()) { try ExportRequest(decodingStartOf: $0).encoded() },
      Sample("deadlock probe", bytes: probe.encoded()) { try DeadlockProbe(decodingStartOf: $0).encoded() },
    ]
  }

  static func catalogMessages() throws -> [Sample] {
    let table = TableID(16_384)
    let model = Example.table([.int4])
    let founder = NewTable(
      name: TableName(schema: "s", name: "t"), columns: model.columns, primaryKey: model.primaryKey, checks: [],
      sequences: [], sharding: .group(tabletCount: 3))
    let changes: KeyValuePairs<String, CatalogChange> = [
      "drop tables": .dropTables([TableName(schema: "s", name: "t")], ifExists: true, cascade: false),
      "truncate": .truncate([table]), "alter table": .alterTable(table, .addCheck(Example.check)),
      "create object": .createObject(TableDescriptor(.schema, schema: "", name: "s")),
      "set access": .setAccess([table: Example.access]),
      "drop objects": .dropObjects([table], cascade: true), "restart sequence": .restartSequence(table, .after(-5)),
      "raise mark": .raiseMark(of: table, to: -5),
      "create tablespace": .tablespace("eu", .create([TablespaceOption(name: "survive", value: "zone")])),
      "drain node": .node(NodeID(2), isLeaving: true), "join node": .joinNode(NodeID(2), rpcAddress: "h:1"),
      "remove node": .removeNode(NodeID(2)), "prefer leader": .preferLeader(of: TabletID(1_005), NodeID(2)),
      "plan split": .splitTablet(TabletID(1_005), .plan(key: [7], isAutomatic: true)),
      "plan merge": .mergeTablets(.plan(TabletID(1_005), TabletID(1_006))), "balance": .balance(isOn: true),
      "upgrade": .upgrade(to: 11), "spend token": .spendToken(7, by: [1, 2]),
      "made from": .made(.balance(isOn: true), from: 5), "drop slot": .slot(from: slot, to: nil),
      "create table in a new group": .createTable(founder, ifNotExists: false),
      "truncate for a load": .truncate([table], isLoad: true),
    ]
    let owner = CatalogChangeRequest.Owner(transaction: Example.transaction, statement: 7)
    let requests = changes.map { name, change in
      let request = CatalogChangeRequest(
        id: RequestID(client: 3, sequence: 9), floor: 8, action: .change(change, owner: owner))
      return Sample(name, bytes: request.encoded()) { try CatalogChangeRequest(decoding: $0).encoded() }
    }
    let sequence = SequenceRequest(
      sequence: table, counter: StorageID(table: 2), count: 5, unused: .init(first: 3, last: 4))
    let node = NodeStatus(
      node: Example.node, isLive: true, silentMicroseconds: 7, leaderCount: 1, replicaCount: 2, catalogVersion: 3)
    let tablet = TabletStatus(
      tablet: Example.tablet, leader: NodeID(2), term: 4, commitIndex: 9, matchIndexes: [NodeID(2): 8], sizeBytes: 300)
    return try requests + [
      Sample("sequence request", bytes: sequence.encoded()) { try SequenceRequest(decodingStartOf: $0).encoded() },
      Sample(
        "cluster status", ClusterStatus(nodes: [node], tablets: [tablet]), write: { $0.write($1) },
        read: { try $0.read(ClusterStatus.self) }),
      Sample(
        "channel message", ChannelMessage(database: "d", channel: "c", payload: "p", processID: 5),
        write: { $1.write(to: &$0) }, read: { try ChannelMessage(from: &$0) }),
    ]
  }

  static func monitoringMessages() throws -> [Sample] {
    var totals = StatementTotals(key: StatementTotals.Key(id: -7, role: TableID(10), database: "d"), text: "SELECT $1")
    totals.add(nanoseconds: 1_500_000, rows: 3, isNewCall: true)
    var filter = StatementFilter()
    (filter.id, filter.role, filter.database) = (-7, TableID(10), "d")
    var counts = ActivityCounts()
    counts.statements.add(nanoseconds: 20_000)
    counts.commits.add(nanoseconds: 300_000)
    counts.errors = 2
    var (trips, load, report) = (RoundTripSample(), RelationLoad(), NodeReport(node: NodeID(2)))
    trips.add(5, calls: 2)
    (load.scansPerSecond, load.rowsWrittenPerSecond) = (1.5, 2)
    (report.release, report.start, report.diskBytes, report.lastMinute.counts) = ("1", 7, 300, counts)
    report.links = [.init(peer: NodeID(3), isConnected: true, roundTripNanoseconds: 9, clockOffsetMicroseconds: -4)]
    report.backups = [BackupWork(kind: .restore, phase: "p", start: 1, doneBytes: 2, totalBytes: 3)]
    let event = NodeEvent(node: NodeID(2), time: 7, level: "info", message: "m", fields: ["tablet": "1"])
    var queue = QueueReport(node: NodeID(2), source: "sql", database: "d")
    queue.waiting = 1
    queue.waitingForThread = 2
    queue.refused = 3
    queue.waitedNanoseconds = 4
    let share = IndexShare(
      database: DatabaseName(name: "d"), table: TableID(7), relation: TableID(8),
      ranges: [KeyRange(lower: [1], upper: [2])])
    var filled = IndexShare.Outcome(isFilled: .success(true))
    filled.rowsRead = 3
    filled.rowsWritten = 4
    var part = QueryPart(plan: [1, 2], arguments: PlanArguments(parameters: [.int4(3)], session: nil), hashes: 4..<5)
    part.rowsMax = 6
    part.memoryBytesMax = 7
    part.database = "d"
    return try [
      Sample("query part", part, write: { $1.write(to: &$0) }, read: { try QueryPart(from: &$0) }),
      Sample("index share", share, write: { $1.write(to: &$0) }, read: { try IndexShare(from: &$0) }),
      Sample("filled index share", filled, write: { $1.write(to: &$0) }, read: { try IndexShare.Outcome(from: &$0) }),
      Sample("queue report", queue, write: { $1.write(to: &$0) }, read: { try QueueReport(from: &$0) }),
      Sample("round trips", trips, write: { $1.write(to: &$0) }, read: { try RoundTripSample(from: &$0) }),
      Sample("relation load", load, write: { $1.write(to: &$0) }, read: { try RelationLoad(from: &$0) }),
      Sample("node report", report, write: { $1.write(to: &$0) }, read: { try NodeReport(from: &$0) }),
      Sample("node event", event, write: { $1.write(to: &$0) }, read: { try NodeEvent(from: &$0) }),
      Sample("statement totals", totals, write: { $1.write(to: &$0) }, read: { try StatementTotals(from: &$0) }),
      Sample("statement filter", filter, write: { $1.write(to: &$0) }, read: { try StatementFilter(from: &$0) }),
      Sample("activity counts", counts, write: { $1.write(to: &$0) }, read: { try ActivityCounts(from: &$0) }),
    ]
  }

  static func raftFrames() throws -> [Sample] {
    let entry = Entry(position: position, payload: .command([1, 2]))
    let rejection = AppendReply.Rejection(index: LogIndex(9), hint: position)
    let bodies: KeyValuePairs<String, Message.Body> = [
      "vote request": .voteRequest(VoteRequest(isPreVote: true, last: position, releasedRound: 7)),
      "vote reply": .voteReply(VoteReply(isPreVote: true, granted: false, horizon: 8)),
      "append": .append(
        Append(
          previous: LogPosition(term: Term(4), index: LogIndex(299)), entries: [entry], commit: LogIndex(9), round: 7,
          horizon: 8)),
      "heartbeat": .heartbeat(Heartbeat(commit: position, round: 7, horizon: 8)),
      "append reply": .appendReply(AppendReply(match: LogIndex(3), rejection: rejection, round: 7, horizon: 8)),
      "timeout now": .timeoutNow(round: 7), "read request": .readRequest(request: 7),
      "read reply": .readReply(request: 7, position: position),
    ]
    func sample(_ name: String, _ body: Message.Body, commonIndex: LogIndex? = nil, closed: Served? = nil) -> Sample {
      let envelope = TurnOutput.Envelope(
        tablet: TabletID(1_005), from: ReplicaID(1), to: ReplicaID(2), message: Message(term: Term(6), body: body),
        senderRests: true, commonIndex: commonIndex, closed: closed)
      return Sample(name, bytes: RaftFrame.encode([envelope])) {
        RaftFrame.encode(try RaftFrame.decode($0)[...])
      }
    }
    var reader = ByteReader([1, 2, 3, 4, 5, 6, 7, 8, 9])
    let closed = try? Served(from: &reader)
    return bodies.map { sample($0, $1) }
      + [sample("closed time", .timeoutNow(round: 7), commonIndex: LogIndex(5), closed: closed)]
      + [sample("common index", .timeoutNow(round: 7), commonIndex: LogIndex(5))]
  }

  private static func aggregate(_ oid: UInt32, as type: SQLType) -> AggregateCall {
    AggregateCall(function: AggregateID(oid), arguments: [Example.number], isDistinct: false, filter: nil, type: type)
  }

  static func pipelines() throws -> [Sample] {
    let session = SessionContext(statementTime: 5, transactionTime: 4, settings: .standard)
    var later = FormatSettings.standard
    later.dialect = .postgres18
    let of18 = SessionContext(statementTime: 5, transactionTime: 4, settings: later)
    let outputs: KeyValuePairs<String, RowPipeline.Output> = [
      "rows in dialect 18": .rows(projection: [.inSession(of18, Example.number)], limit: 10),
      "rows": .rows(projection: [.inSession(session, Example.number)], limit: 10),
      "top": .top(
        projection: [Example.number], keys: [SortKey(column: 0, descending: true, nullsFirst: false)], limit: 5),
      "groups": .groups(by: [Example.one], aggregates: [aggregate(2_108, as: .int8)]),
      "sample": .sample(projection: [Example.number], size: 300),
    ]
    return try outputs.map { name, output in
      try Sample(
        name, RowPipeline(filter: Example.condition, output: output), write: { $0.write($1) },
        read: { try $0.readRowPipeline() })
    }
  }

  static func aggregateStates() throws -> [Sample] {
    func bytes(of state: AggregateState) throws -> [UInt8] {
      guard case .bytes(let bytes) = state.encoded else { throw CodingError.malformed(what: "aggregate state") }
      return bytes
    }
    let calls: KeyValuePairs<String, AggregateCall> = [
      "count": aggregate(2_147, as: .int8), "sum": aggregate(2_108, as: .int8),
      "average": aggregate(2_101, as: .numeric),
      "maximum": aggregate(2_116, as: .int4), "variance": aggregate(2_149, as: .numeric),
      "array": aggregate(2_335, as: SQLType(.int4Array)),
    ]
    return try calls.map { name, call in
      var state = try AggregateState(call)
      for value: Int32 in [3, 40] { try state.accumulate(.int4(value)) }
      return Sample(name, bytes: try bytes(of: state)) { try bytes(of: AggregateState(call, encoded: .bytes($0))) }
    }
  }

  static func resumeTokens() -> [Sample] {
    [
      Sample("token", bytes: ResumeToken(key: [1, 2], rowCount: 300).encoded()) {
        try ResumeToken(decoding: $0).encoded()
      }
    ]
  }
}
