import Operations
import Runtime
import Schema

/// Finds the keys whose blocked clients have to try again although no node has said so: its message was lost, or SQL has written.
/// It reads each key once, however many clients wait for it.
struct AwaitedKeysCheck {
  private var catalogVersion: UInt64
  /// As `NewestHeads.state`, at the last check.
  private var streams: [ReadyKey: Int] = [:]

  private static var readNanoseconds: UInt64 { 1_000_000_000 }

  init(in catalog: CatalogSnapshot) { catalogVersion = catalog.version }

  /// A change of the catalog may have taken a privilege or a table away. Each client has to find that out for itself.
  mutating func catalogHasChanged(to catalog: CatalogSnapshot) -> Bool {
    exchange(&catalogVersion, with: catalog.version) != catalog.version
  }

  /// A key that cannot be read counts as ready, so that its clients get the error.
  mutating func ready(among keys: [ReadyKey], _ services: RedisServices) async -> [ReadyKey] {
    let before = exchange(&streams, with: [:])
    var ready: [ReadyKey] = []
    for (database, keys) in Dictionary(grouping: keys, by: \.database).sorted(by: { $0.key < $1.key }) {
      let heads = await services.peers.loop.value(within: Self.readNanoseconds) {
        let table = try services.databases.known.table(of: database, in: services.plane.catalog)
        guard let table else { throw CommandError.noSuchDatabase }
        return try await NewestHeads(
          of: keys.map(\.key), in: table, services.plane, now: services.circumstances.milliseconds)
      }
      ready += keys.filter { key in
        guard let heads else { return true }
        guard key.kind == .stream else { return heads[key.key].kind == key.kind }
        streams[key] = heads.state(of: key.key)
        return streams[key] != before[key]
      }
    }
    return ready
  }
}
