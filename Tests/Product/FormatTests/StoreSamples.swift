import Coding
import Keys
import MVCC
import Operations
import Raft
import Schema
import Storage
import Tablet
import Testing
import Values

/// What a tablet has in its log and in its store.
extension Sample {
  static var configuration: Configuration {
    Configuration(voters: [ReplicaID(1), ReplicaID(2)], outgoing: [ReplicaID(3)], learners: [ReplicaID(4)])
  }
  static var position: LogPosition { LogPosition(term: Term(5), index: LogIndex(300)) }

  static func raftRecords() throws -> [Sample] {
    let payloads: KeyValuePairs<String, EntryPayload> = [
      "empty entry": .empty, "command": .command([1, 2]), "configuration": .configuration(configuration),
    ]
    let state = HardState(term: Term(5), vote: ReplicaID(2), horizon: 900)
    return try payloads.map { name, payload in
      try Sample(
        name, Entry(position: position, payload: payload), write: { $1.encode(into: &$0) },
        read: { try Entry(from: &$0) })
    } + [Sample("hard state", state, write: { $1.write(to: &$0) }, read: { try HardState(from: &$0) })]
  }

  private static var staged: LoggedEffect {
    .stage(
      StagedPiece(
        transaction: Example.transaction, anchor: TabletID(1_004), documents: Example.documents,
        locks: [StagedLock(key: [9], strength: .keyShare), StagedLock(key: [10], strength: .update)],
        dropped: [3...7], isLast: true))
  }

  private static var bound: LoggedEffect {
    .stage(
      StagedPiece(
        transaction: Example.transaction, anchor: TabletID(1_004), documents: Example.documents, locks: [],
        isLast: true,
        participants: [TabletID(1_004), TabletID(1_006)]))
  }

  private static var spilled: LoggedEffect {
    let id = TransactionID(start: Example.time, client: 0x5566, gateway: NodeID(2))
    return .spill(
      id, PackedIntents([IntentWrite(statement: 5, strength: .noKeyUpdate, document: Example.documents[0])]))
  }

  private static var decided: LoggedEffect {
    let id = TransactionID(start: Example.time, client: 0x3344, gateway: NodeID(1))
    return .decide(
      Decision(transaction: id, commitTime: Example.later, participants: [TabletID(1_006)]), Example.documents)
  }

  static var run: SortedRun {
    var run = SortedRun()
    for key: [UInt8] in [[1, 2, 3], [1, 2, 4, 5]] { _ = [UInt8(7), 8].withUnsafeBytes { run.append(key, row: $0) } }
    return run
  }

  private static func logged(_ effect: LoggedEffect) -> LoggedWrite {
    LoggedWrite(id: RequestID(client: 3, sequence: 9), floor: 8, time: Example.time, result: [1, 2], effect: effect)
  }

  static func logCommands() -> [Sample] {
    let id = Example.transaction
    let effects: KeyValuePairs<String, LoggedEffect> = [
      "write": .write(Example.documents), "stage": staged, "spill": spilled, "decide": decided,
      "resolve": .resolve(id, commitTime: Example.later, count: 4), "abort": .resolve(id, commitTime: nil, count: 0),
      "resolve spilled": .resolveSpilled(
        id, commitTime: Example.later, SpilledPart(range: Example.range, isLast: true)),
      "forget": .forget([id]), "split": .split(TabletCut(key: [7], child: TabletID(1_007)), transactions: [0]),
      "surrender": .surrender(to: TabletID(1_008)), "resume": .resume(TabletID(1_008)),
      "take over": .takeOver(
        TakenRows(versions: [StoredVersion(key: [1, 2], value: [3])], isLast: true, historyCutoff: Example.time)),
      "hand over": .handOver([0]), "ingest": .ingest(run),
      "write after a delete": .write([DocumentWrite(documentKey: [4], packedRow: [5], fate: .deleted)]),
      "binding prepare": bound,
    ]
    return effects.map { name, effect in
      Sample(name, bytes: LogCommand(writes: [logged(effect)]).encoded()) { try LogCommand(decoding: $0).encoded() }
    }
  }

  static func tabletMetas() -> [Sample] {
    var (retries, ledger) = (RetryTable(), TransactionLedger())
    retries.record(RequestID(client: 3, sequence: 9), floor: 8, result: [1, 2], time: Example.time)
    for effect in [spilled, staged, decided] { _ = ledger.apply(logged(effect)) }
    let meta = TabletMeta(
      position: position, time: Example.later, configuration: configuration, retries: retries, ledger: ledger,
      cuts: [TabletCut(key: [7], child: TabletID(1_007))], historyCutoff: Example.time, handedOver: [0])
    var binding = meta
    binding.ledger = TransactionLedger()
    _ = binding.ledger.apply(logged(bound))
    var divided = meta
    let group = GroupID(drawn: 5).keys.lower
    let row = DocumentWrite(documentKey: group + [0, 0, 0, 6, 1, 2, 3], packedRow: nil)
    let intents = PackedIntents([IntentWrite(statement: 5, strength: .noKeyUpdate, document: row)])
    divided.cuts = [TabletCut(key: group + [8, 0], child: TabletID(1_007))]
    divided.ledger = TransactionLedger()
    _ = divided.ledger.apply(logged(.spill(Example.transaction, intents)))
    _ = divided.ledger.apply(logged(.split(divided.cuts[0], transactions: nil)))
    return [("with transactions", meta), ("with a binding prepare", binding), ("of a group that was split", divided)]
      .map { name, meta in
        Sample(name, bytes: meta.encoded()) { try TabletMeta(decoding: $0).encoded() }
      }
  }

  static func links() -> [Sample] {
    let range = Keys.KeyRange(lower: [0, 0, 0, 5, 0, 0, 0, 0, 9], upper: [0, 0, 0, 5, 0, 0, 0, 1])
    let link = Link(range: range, prefix: [0, 0, 0, 8, 0, 0, 0, 0], sourceTime: Example.time, time: Example.later)
    var whole = link
    whole.range = GroupID(drawn: 5).keys
    whole.prefix = GroupID(drawn: 8).keys.lower
    return [("a part of a table", link), ("a colocation group", whole)].map { name, link in
      Sample(name, bytes: link.encoded()) { try Link(stored: $0).encoded() }
    }
  }

  static func keys() throws -> [Sample] {
    func key(_ name: String, _ value: Datum, in table: TableDescriptor) throws -> Sample {
      Sample(name, bytes: try table.documentKey(keyValues: [value])) {
        try table.documentKey(keyValues: table.keyValues(of: $0))
      }
    }
    var (hashed, descending) = (Example.table([.text]), Example.table([.text]))
    hashed.primaryKey.hashColumnCount = 1
    descending.primaryKey.columns[0].descending = true
    let version = Sample("version", bytes: VersionedKey.encode(document: [1, 2], time: Example.time, writeID: 3)) {
      let parts = try #require(VersionedKey.split($0))
      return VersionedKey.encode(document: parts.document, time: parts.time, writeID: parts.writeID)
    }
    // `json` has no order.
    return try Example.values().filter { $0.type != .json }.map {
      try key($0.name, $0.value, in: Example.table([$0.type]))
    }
      + [key("hashed", .text("a"), in: hashed), key("descending", .text("a"), in: descending), version]
  }

  static func rows() throws -> [Sample] {
    func row(_ name: String, _ row: Row, in table: TableDescriptor) throws -> Sample {
      let codec = RowCodec(table: table)
      func encode(_ row: Row) throws -> [UInt8] {
        var bytes: [UInt8] = []
        try codec.encode(row, into: &bytes)
        return bytes
      }
      return Sample(name, bytes: try encode(row)) { bytes in try encode(codec.decode(bytes.span)) }
    }
    var sparse = Example.table([.int4, .text])
    sparse.columns[1].id = 5
    let long = String(repeating: "x", count: 256)
    let document = Datum.jsonb(
      try JSONB(parsing: #"{"b": -1.50, "aa": [null, true, false, 1e20, {}], "c": "\#(long)"}"#))
    let documents = try row(
      "binary jsonb", [.int4(1), document, .array(ArrayValue([.jsonb(.null)], of: .jsonb))],
      in: Example.table([.int4, .jsonb, SQLType(try #require(TypeKind.jsonb.array))]))
    let values = try Example.values().map { example in
      let table = Example.table([.int4, example.type])
      guard example.type == .jsonb else { return try row(example.name, [.int4(1), example.value], in: table) }
      return try Sample(old: example.name, of: .row) { bytes in
        let row = try RowCodec(table: table).decode(bytes.span)
        #expect(row[1].isIdentical(to: example.value))
      }
    }
    return try values + [row("long, after a dropped column", [.int4(1), .text(long)], in: sparse), documents]
  }

  static func mutationResults() throws -> [Sample] {
    let result = MutationResult(
      affectedCount: 2, returned: [[.int4(1), .null]], changes: [RowChange(old: [.text("a")], new: nil)])
    return [try Sample("mutation result", result, write: { $0.write($1) }, read: { try $0.readMutationResult() })]
  }
}
