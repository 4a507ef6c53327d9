/// The version of a key that a command has read or written, for the caches of clients. A key that does not exist has version 0.
package struct Sighting: Sendable {
  /// Which commands of a request leave sightings.
  package enum Scope: UInt8, Sendable {
    case none, writes
    /// The client caches the reply.
    case all
  }

  let key: TrackedKey
  let version: Int
  /// Of a write: the version that it has replaced.
  let replaced: Int?

  package init(database: Int, key: [UInt8], version: Int, replaced: Int?) {
    self.key = TrackedKey(database: database, name: key)
    self.version = version
    self.replaced = replaced
  }

  /// - Parameter before: the heads of the command's keys before it ran.
  static func all(of call: Call, from before: [Head], in space: Keyspace) throws -> [Sighting] {
    try before.compactMap { head in
      guard call.command.access == .writes else {
        return Sighting(database: call.database, key: head.key, version: head.trackedVersion, replaced: nil)
      }
      let version = try space.head(head.key).trackedVersion
      if version == head.trackedVersion { return nil }
      return Sighting(database: call.database, key: head.key, version: version, replaced: head.trackedVersion)
    }
  }
}

extension Sighting.Scope {
  func includes(_ call: Call) -> Bool {
    if self == .none || call.command === InternalCommands.unchanged { return false }
    return self == .all || call.command.access == .writes
  }
}

struct TrackedKey: Hashable, Sendable {
  let database: Int
  let name: Bytes

  var byteCount: Int { name.count + 4 * RedisLimits.overheadBytes }
}

extension Head {
  var trackedVersion: Int { exists ? version : 0 }
}
