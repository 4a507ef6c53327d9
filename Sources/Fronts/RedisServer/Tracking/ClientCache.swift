import Keys
import Runtime

/// Which versions of keys one client may have cached. It tells the client when one is outdated, and then forgets that key.
final class ClientCache: @unchecked Sendable {
  // `@unchecked`: confined to the client's loop, but for `deliver`.

  /// What a `KeyFollower` has found.
  enum News: Sendable {
    /// Entries up to a serial number that have another version are outdated. Later ones may be newer than these.
    case versions([(key: TrackedKey, version: Int?)], serial: Int)
    /// For a broadcast.
    case changed([Bytes], database: Int)
    /// Any key may have changed.
    case unknown
  }

  var options: TrackingOptions
  let id: Int
  private(set) var byteCount = 0

  private let loop: any Loop
  private let followers: [KeyFollower]
  /// Nil stands for all keys.
  private let invalidate: ([Bytes]?) -> Void
  private let mayRead: (Int) -> Bool
  private var entries: [TrackedKey: (version: Int, serial: Int)] = [:]
  private var isOpen = true
  /// With `NOLOOP`: the keys that the running requests may write, and the unsettled ones.
  private var written: Set<TrackedKey> = []
  /// Of requests whose replies the client does not have yet. An invalidation has to come behind the reply that it is about.
  private var unsettled: [Sighting] = []
  private var held: [News] = []

  init(
    _ options: TrackingOptions, on loop: any Loop, _ services: RedisServices, mayRead: @escaping (Int) -> Bool,
    invalidate: @escaping ([Bytes]?) -> Void
  ) {
    self.options = options
    self.loop = loop
    self.mayRead = mayRead
    self.invalidate = invalidate
    id = services.cacheCount.add(1, ordering: .relaxed).newValue
    followers = services.followers
  }

  /// A broadcast covers each database that the client has selected or read.
  func use(database: Int) { if options.isBroadcast { followers[database].add(listener: self) } }

  func close() {
    isOpen = false
    forgetAll()
    for follower in followers { follower.remove(listener: self) }
  }

  // MARK: The client's requests

  func willRun(_ requests: ArraySlice<Request>) {
    guard options.skipsOwnWrites else { return }
    for call in requests.lazy.flatMap(\.calls) where call.command.access == .writes && !call.mayBlock {
      written.formUnion(call.keys.map { TrackedKey(database: call.database, name: $0) })
    }
  }

  func note(_ sightings: [Sighting]) { unsettled += sightings }

  /// The client has the replies of all requests that have run.
  func settle() {
    if !written.isEmpty { written = [] }
    guard isOpen, !unsettled.isEmpty || !held.isEmpty else { return }
    tell(exchange(&unsettled, with: []).compactMap(outdatedKey))
    var evicted: [Bytes] = []
    while byteCount > RedisLimits.keptNameBytesMax {
      let some = Array(entries.keys.prefix(1 + entries.count / 16))
      for key in some { forget(key) }
      evicted += some.map(\.name)
    }
    tell(evicted)
    for news in exchange(&held, with: []) { take(news) }
  }

  private func outdatedKey(after sighting: Sighting) -> Bytes? {
    let key = sighting.key
    guard let entry = entries[key] else {
      use(database: key.database)
      guard sighting.replaced == nil, !options.isBroadcast || options.covers(key.name) else { return nil }
      entries[key] = (sighting.version, followers[key.database].add(key.name, for: self))
      byteCount += key.byteCount
      return nil
    }
    if entry.version == sighting.version { return nil }
    forget(key)
    return options.skipsOwnWrites && entry.version == sighting.replaced ? nil : key.name
  }

  // MARK: News

  /// From any thread.
  func deliver(_ news: News) { loop.execute { self.take(news) } }

  private func take(_ news: News) {
    guard isOpen else { return }
    switch news {
    case .versions(let versions, let serial):
      // The new version may be that of the client's own write, which only its outcome can tell.
      let own = versions.filter { written.contains($0.key) }
      if !own.isEmpty { held.append(.versions(own, serial: serial)) }
      let outdated = versions.filter { key, version in
        guard let entry = entries[key], !written.contains(key) else { return false }
        return entry.serial <= serial && entry.version != version
      }
      for (key, _) in outdated { forget(key) }
      tell(outdated.map(\.key.name))
    case .changed(let names, let database):
      guard mayRead(database) else { return }
      for prefix in options.prefixes {
        let covered = names.filter { $0.starts(with: prefix) }
        for name in covered { forget(TrackedKey(database: database, name: name)) }
        tell(covered)
      }
    case .unknown:
      forgetAll()
      invalidate(nil)
    }
  }

  private func tell(_ names: [Bytes]) { if !names.isEmpty { invalidate(names) } }

  private func forget(_ key: TrackedKey) {
    guard entries.removeValue(forKey: key) != nil else { return }
    byteCount -= key.byteCount
    followers[key.database].remove(key.name, for: self)
  }

  private func forgetAll() { for key in Array(entries.keys) { forget(key) } }
}
