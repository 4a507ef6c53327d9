/// The options of `CLIENT TRACKING`.
struct TrackingOptions: Sendable {
  /// The id of the client that gets the invalidations.
  var redirect: Int?
  var isBroadcast = false
  /// Of a broadcast. An empty one stands for all keys.
  var prefixes: [Bytes] = []
  var isOptIn = false
  var isOptOut = false
  /// `NOLOOP`.
  var skipsOwnWrites = false

  private static var prefixBytesMax: Int { 64 << 10 }

  init() {}

  init(_ args: inout Arguments) throws {
    while !args.isAtEnd {
      if args.take("redirect", before: 1) {
        if redirect != nil { throw CommandError("A client can only redirect to a single other client") }
        redirect = try args.integer()
      } else if args.take("prefix", before: 1) {
        prefixes.append(try args.next())
      } else {
        switch try args.next().keyword {
        case "bcast": isBroadcast = true
        case "optin": isOptIn = true
        case "optout": isOptOut = true
        case "noloop": skipsOwnWrites = true
        default: throw CommandError.syntax
        }
      }
    }
  }

  /// The options of a client that turns tracking on. It keeps its earlier prefixes.
  func following(_ earlier: TrackingOptions?) throws -> TrackingOptions {
    if !isBroadcast, !prefixes.isEmpty { throw CommandError("PREFIX option requires BCAST mode to be enabled") }
    if let earlier, earlier.isBroadcast != isBroadcast { throw Self.otherMode("BCAST mode on/off") }
    if isBroadcast, isOptIn || isOptOut { throw CommandError("OPTIN and OPTOUT are not compatible with BCAST") }
    if isOptIn, isOptOut { throw CommandError("You can't use both OPTIN and OPTOUT") }
    if let earlier, isOptIn && earlier.isOptOut || isOptOut && earlier.isOptIn {
      throw Self.otherMode("OPTIN/OPTOUT mode")
    }
    // The history of a key does not say which client has written it.
    if isBroadcast, skipsOwnWrites { throw CommandError.unsupported("NOLOOP with BCAST") }
    var options = self
    options.prefixes = earlier?.prefixes ?? []
    guard (options.prefixes + prefixes).reduce(0, { $0 + $1.count + RedisLimits.overheadBytes }) <= Self.prefixBytesMax
    else { throw CommandError("a client's prefixes may have \(Self.prefixBytesMax) bytes") }
    for (place, prefix) in prefixes.enumerated() {
      try Self.require(prefix, apartFrom: options.prefixes, "an existing")
      try Self.require(prefix, apartFrom: Array(prefixes[(place + 1)...]), "another provided")
    }
    options.prefixes += isBroadcast && prefixes.isEmpty && !options.prefixes.contains([]) ? [[]] : prefixes
    return options
  }

  func covers(_ key: Bytes) -> Bool { prefixes.contains { key.starts(with: $0) } }

  private static func require(_ prefix: Bytes, apartFrom others: [Bytes], _ what: String) throws {
    guard let other = others.first(where: { $0.starts(with: prefix) || prefix.starts(with: $0) }) else { return }
    throw CommandError(
      "Prefix '\(prefix.quoted)' overlaps with \(what) prefix '\(other.quoted)'. Prefixes for a single client must not overlap."
    )
  }

  private static func otherMode(_ mode: String) -> CommandError {
    CommandError(
      "You can't switch \(mode) before disabling tracking for this client, and then re-enabling it with a different mode."
    )
  }
}
