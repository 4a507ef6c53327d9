import Keys
import Operations
import Runtime
import Schema

/// `CLIENT TRACKING` and its kin, for one connection.
final class ClientTracking {
  private let socket: RedisSocket
  private let identity: ClientIdentity
  private let services: RedisServices
  /// Whether `CLIENT CACHING` has made the next command an exception.
  private var isException = false
  private var isRedirectBroken = false

  private var cache: ClientCache? { identity.cache }

  private static var channel: String { "__redis__:invalidate" }

  init(_ socket: RedisSocket, _ identity: ClientIdentity, _ services: RedisServices) {
    self.socket = socket
    self.identity = identity
    self.services = services
  }

  static func answers(_ word: Bytes) -> Bool {
    ["tracking", "caching", "getredir", "trackinginfo"].contains(word.keyword)
  }

  /// For the next request.
  var scope: Sighting.Scope {
    guard let options = cache?.options else { return services.followers[identity.database].isRunning ? .writes : .none }
    return (options.isOptIn ? isException : !(options.isOptOut && isException)) ? .all : .writes
  }

  func endException() { isException = false }

  func reply(to args: inout Arguments) throws -> Reply {
    let word = try args.next().keyword
    switch (word, args.remainingCount) {
    case ("tracking", 1...):
      let mode = try args.next().keyword
      let options = try TrackingOptions(&args)
      guard mode == "on" || mode == "off" else { throw CommandError.syntax }
      if mode == "on" { try start(options) } else { identity.cache = nil }
      isException = false
      isRedirectBroken = false
    case ("caching", 1): try makeException(&args)
    case ("getredir", 0): return redirect
    case ("trackinginfo", 0): return info
    default: throw CommandError.arity("client|\(word)")
    }
    return .ok
  }

  private func start(_ given: TrackingOptions) throws {
    guard !services.plane.catalog.isStandby else { throw CommandError.unsupported("CLIENT TRACKING on a standby") }
    if let id = given.redirect, target(id) == nil {
      throw CommandError(
        "The client ID you want redirect to does not exist; it has to be a client of the same role and node")
    }
    let options = try given.following(cache?.options)
    if options.isBroadcast { try identity.caller.require(.select, on: identity.database, services) }
    cache?.options = options
    identity.cache =
      cache
      ?? ClientCache(options, on: socket.loop, services) { [weak identity, services] database in
        (try? identity?.caller.require(.select, on: database, services)) != nil
      } invalidate: { [weak self] in
        self?.invalidate($0)
      }
  }

  private func makeException(_ args: inout Arguments) throws {
    guard let options = cache?.options else {
      throw CommandError(
        "CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled")
    }
    let caches = try args.either("yes", or: "no")
    guard caches ? options.isOptIn : options.isOptOut else {
      throw CommandError(
        "CLIENT CACHING \(caches ? "YES" : "NO") is only valid when tracking is enabled in \(caches ? "OPTIN" : "OPTOUT") mode."
      )
    }
    isException = true
  }

  private var redirect: Reply { .integer(cache.map { $0.options.redirect ?? 0 } ?? -1) }

  private var info: Reply {
    let options = cache?.options ?? TrackingOptions()
    let flags = [
      ("off", cache == nil), ("on", cache != nil), ("bcast", options.isBroadcast), ("optin", options.isOptIn),
      ("caching-yes", options.isOptIn && isException), ("optout", options.isOptOut),
      ("caching-no", options.isOptOut && isException), ("noloop", options.skipsOwnWrites),
      ("broken_redirect", cache != nil && isRedirectBroken),
    ]
    return .map([
      .text("flags"), .aggregate(.set, flags.filter(\.1).map { .text($0.0) }), .text("redirect"), redirect,
      .text("prefixes"), .bulks(options.prefixes.sorted(by: KeyRange.isLess)),
    ])
  }

  // MARK: Invalidations

  private func target(_ id: Int) -> ClientList.Client? {
    services.clients[id].flatMap { $0.card.role == identity.role ? $0 : nil }
  }

  private func invalidate(_ keys: [Bytes]?) {
    // As in Redis, only a broadcast has several keys in a message.
    let groups: [Reply] =
      keys.map { cache?.options.isBroadcast == true ? [.bulks($0)] : $0.map { .bulks([$0]) } } ?? [.null]
    guard let id = cache?.options.redirect else {
      if socket.isRESP3 { Self.write(groups, to: socket, services) }
      return
    }
    guard let client = target(id) else {
      isRedirectBroken = true
      if socket.isRESP3 { socket.write(.aggregate(.push, [.text("tracking-redir-broken"), .integer(id)])) }
      return socket.flushSoon()
    }
    // The replies that these are about leave first.
    socket.flush()
    client.socket.loop.execute { [services] in
      if client.socket.isRESP3 || services.clients[id]?.card.isSubscribed == true {
        Self.write(groups, to: client.socket, services)
      }
    }
  }

  /// A client that has too much unread is disconnected, which makes it drop its cache.
  private static func write(_ groups: [Reply], to socket: RedisSocket, _ services: RedisServices) {
    let start: [Reply] = socket.isRESP3 ? [.text("invalidate")] : [.text("message"), .text(channel)]
    for keys in groups { socket.write(.aggregate(.push, start + [keys])) }
    socket.flushSoon()
    if socket.hasRoomForBacklog { return }
    services.counters.add(.droppedSubscribers)
    socket.abort()
  }
}
