import Coding
import Keys
import RedisFiles
import RedisServer
import Schema
import Values

/// What Redis fronts store in rows, and send each other. The log keeps the outcome of a batch that writes.
extension Sample {
  static func redisRows() -> [Sample] {
    let node = RankEntry.encoded([
      RankEntry(count: 200, child: 1), RankEntry(bound: [1, 0xbf, 0xf8], count: 64, child: 2),
    ])
    return [
      Sample("redis node of ranks", bytes: node) { RankEntry.encoded(try RankEntry.all(in: $0)[...]) }
    ]
  }

  static func redisMessages() throws -> [Sample] {
    let (get, pop) = (try Call(["GET", "a"], in: 3), try Call(["BLPOP", "b", "0"], in: 3))
    let batch = LeaderBatch(jobs: [
      [Request([get]), Request([pop], mode: .woken)], [Request([get, pop], mode: .atomic, guardCount: 1)],
    ])
    let kinds: [Head.Kind] = [.list, .sortedSet, .stream]
    let ready = kinds.map { ReadyKey(database: 3, kind: $0, key: [98]) }
    let shapes: [RedisReply.Shape] = [.array, .set, .map, .push, .pairs, .keyed, .blocked]
    let replies: [RedisReply] =
      [.ok, .null, .nullArray, .status("s"), .error("e"), .integer(-1), .double(1.5), .bulk([97])]
      + shapes.map { .aggregate($0, [.ok, .null]) }
    let outcomes = [
      Outcome(replies: replies, readyKeys: ready), Outcome(stop: .busy), Outcome(stop: .needsTransaction),
    ]
    let turn = MessageOrder.Turn(time: 77, node: NodeID(2))
    let messages = [Publication(channel: [99], payload: [112], isShard: true)]
    let fuller = [Outcome.Lack.lock(key: [98]), .script, .audience(channel: [99]), nil].map { lack in
      var outcome = Outcome(readyKeys: ready)
      outcome.lack = lack
      outcome.tally = KeyTally(hits: 1, misses: 2, expired: 3)
      outcome.messages = messages
      outcome.turn = turn
      return outcome
    }
    let script = Request([try Call(["EVAL", "return", "0"], in: 3)], audiences: [([99], 2)])
    let questions: [(String, Peers.Question)] = [
      ("publish", .publish(channel: [99], payload: [112])), ("audience", .publish(channel: [99], payload: nil)),
      ("subscriptions", .subscriptions), ("ready keys", .ready(ready)), ("script", .script(digest: "0a")),
      ("shard publish", .publish(channel: [99], payload: [112], isShard: true)),
      ("shard subscriptions", .shardSubscriptions),
      ("hold", .hold(messages, turn)), ("close", .close(turn)), ("release", .release(through: turn)),
      ("clients", .clients(command: [[97], [98]], role: .superuser, id: 5)),
      ("forget scripts", .forgetScripts), ("address", .address), ("sentinel address", .sentinelAddress),
      ("follow", .follow(by: NodeID(2))),
      ("interests", .interests(InterestUpdate(node: NodeID(2), time: 9, previous: 7, added: [1, 2], removed: [3]))),
    ]
    func payload(_ sources: [[UInt8]]) -> [UInt8] {
      let writer = RDBWriter()
      for source in sources { writer.add(library: source) }
      return writer.endPayload()
    }
    var samples = [
      Sample("redis stored libraries", bytes: payload([[97], [98]])) {
        payload(try RDBPayload($0) { _ in }.libraries())
      },
      try Sample("redis batch target", BatchTarget(Example.table([.int4]), database: 3)) {
        $0.writeRaw($1.encoded)
      } read: {
        try BatchTarget(from: &$0)
      },
    ]
    let tracked = LeaderBatch(jobs: [[Request([get], scope: .all), Request([pop], scope: .writes)]])
    samples += try [
      ("redis batch", batch), ("redis batch with a script", LeaderBatch(jobs: [[script]])),
      ("redis batch of a tracking client", tracked),
    ].map {
      name, batch in
      try Sample(name, batch) {
        $1.write(to: &$0)
      } read: {
        try LeaderBatch(from: &$0, database: 3)
      }
    }
    let place = ("redis outcome with a coordinate", [Outcome(replies: [.coordinate(1.5)])])
    var sighted = Outcome()
    sighted.sightings = [nil, 4].map { Sighting(database: 3, key: [97], version: 5, replaced: $0) }
    samples += try [
      ("redis outcomes", outcomes), ("redis outcomes with messages", fuller), place,
      ("redis outcome with sightings", [sighted]),
    ].map {
      name, outcomes in
      try Sample(name, outcomes) { writer, outcomes in
        writer.writeArray(outcomes) { writer, outcome in writer.writeArray(outcome.row) { $0.write($1) } }
      } read: { reader in
        let rows = try reader.readArray { reader throws(CodingError) in
          try reader.readArray { reader throws(CodingError) in try reader.readDatum() }
        }
        return try rows.map { try Outcome($0, database: 3) }
      }
    }
    return samples
      + questions.map { name, question in
        Sample("redis question \(name)", bytes: question.encoded) { try Peers.Question(decoding: $0).encoded }
      }
  }
}
