/// The value of a key, whatever its encoding was.
package enum RDBValue: Equatable, Sendable {
  case string([UInt8])
  case list([[UInt8]])
  case set([[UInt8]])
  /// The expiries are by field, in milliseconds since the Unix epoch, and above 0.
  case hash(fields: [[UInt8]], values: [[UInt8]], expiries: [[UInt8]: Int] = [:])
  case sortedSet(members: [[UInt8]], scores: [Double])
  case stream(RDBStream)
  /// A value that needs a module, or a feature which this type lacks. The text says what it is.
  case foreign(String)

  /// The fields or members, which must differ from each other.
  package var names: [[UInt8]] {
    switch self {
    case .set(let names), .hash(let names, _, _), .sortedSet(let names, _): names
    case .string, .list, .stream, .foreign: []
    }
  }

  /// Whether no key can have it. Old releases of Redis have saved such collections.
  package var isEmpty: Bool {
    switch self {
    case .list(let items), .set(let items), .hash(let items, _, _), .sortedSet(let items, _): items.isEmpty
    case .string, .stream, .foreign: false
    }
  }

  /// The same for all equal values: names are sorted, and consumers lack the time of their last request, which is not replicated.
  package var canonical: RDBValue {
    let names = names
    let order = names.indices.sorted { names[$0].lexicographicallyPrecedes(names[$1]) }
    let sorted = order.map { names[$0] }
    switch self {
    case .string, .list, .foreign: return self
    case .set: return .set(sorted)
    case .hash(_, let values, let expiries):
      return .hash(fields: sorted, values: order.map { values[$0] }, expiries: expiries)
    // Adding zero turns -0 into 0.
    case .sortedSet(_, let scores): return .sortedSet(members: sorted, scores: order.map { scores[$0] + 0 })
    case .stream(var stream):
      stream.groups.sort { $0.name.lexicographicallyPrecedes($1.name) }
      for place in stream.groups.indices {
        stream.groups[place].consumers = stream.groups[place].consumers
          .map { RDBStream.Consumer(name: $0.name, seenTime: 0, pending: $0.pending.sorted { $0.id < $1.id }) }
          .sorted { $0.name.lexicographicallyPrecedes($1.name) }
      }
      return .stream(stream)
    }
  }
}

/// What a file holds, apart from hints for the server that loads it.
package enum RDBRecord: Equatable, Sendable {
  /// The expiry is in milliseconds since the Unix epoch.
  case key([UInt8], database: Int, expiry: Int?, RDBValue)
  /// The source of a library of functions.
  case library([UInt8])
}

package enum RDBError: Error, Equatable, CustomStringConvertible {
  case otherFormat
  case truncated
  case wrongChecksum
  case damaged(String)
  /// A version or a type.
  case unknown(String)

  package var description: String {
    switch self {
    case .otherFormat: "it is not an RDB file, which begins with REDIS or VALKEY and a version; unpack a compressed one"
    case .truncated: "it ends too early, so it is incomplete or damaged"
    case .wrongChecksum: "it is damaged: its checksum is wrong"
    case .damaged(let what): "it is damaged: \(what)"
    case .unknown(let what): "it has \(what), so it is newer than Redis 8.12 and Valkey 9.1, or damaged"
    }
  }
}

func require(_ condition: Bool, else damage: StaticString) throws {
  if !condition { throw RDBError.damaged("\(damage)") }
}
