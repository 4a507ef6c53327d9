import Operations
import Runtime
import Schema
import Synchronization

/// Answers what clients ask of Redis Sentinel. Every node serves all keys, so each names itself as the master, and no election is needed.
/// A client whose node dies asks the next one of its list.
final class Sentinel: Sendable {
  private let services: RedisServices
  private let address: Address
  private let names: [String]
  private let watch = Mutex<Task<Void, Never>?>(nil)

  private static let switchChannel = Bytes(text: "+switch-master")

  init(_ services: RedisServices, _ settings: RedisServer.Settings) {
    self.services = services
    address = settings.advertised
    names = settings.masterNames
    services.advertised.withLock { $0[.standalone] = settings.advertised }
  }

  func stop() { watch.withLock { $0 }?.cancel() }

  /// `ROLE` on the sentinel port.
  var role: Reply { .array([.text("sentinel"), .array(names.map(Reply.text))]) }

  /// That section of `INFO`, on the sentinel port.
  func infoLines() async -> [String] {
    let facts = "status=\(await serves() ? "ok" : "odown"),address=\(address),slaves=0"
    return ["sentinel_masters:\(names.count)", "sentinel_tilt:0"]
      + names.enumerated().map { "master\($0):name=\($1),\(facts),sentinels=\(services.plane.catalog.nodes.count)" }
  }

  /// - Parameter port: that the client has asked. The other sentinels are the ports of the same mode, since a client may refuse a mixture.
  func reply(to args: inout Arguments, on port: PortMode) async throws -> Reply {
    startWatching()
    let word = try args.next()
    let name = args.all.last?.text ?? ""
    switch (word.keyword, args.remainingCount) {
    case ("get-master-addr-by-name", 1):
      guard names.contains(name), await serves() else { return .nullArray }
      return .array([.text(address.host), .text("\(address.port)")])
    case ("masters", 0): return .array(await masters(names))
    case ("myid", 0): return .text(Self.id(of: services.advertised.withLock { $0[port] } ?? address))
    case (let known, let count) where ["master", "sentinels", "replicas", "slaves"].contains(known):
      guard count == 1 else { throw CommandError.arity("sentinel|\(known)") }
      guard names.contains(name) else { throw CommandError("No such master with that name") }
      if known == "master" { return await masters([name])[0] }
      return .array(
        known == "sentinels" ? await others(port).map { Self.card(Self.id(of: $0), $0, flags: "sentinel") } : [])
    case ("get-master-addr-by-name", _), ("masters", _), ("myid", _):
      throw CommandError.arity("sentinel|\(word.keyword)")
    default: throw CommandError.subcommand(word, of: "sentinel")
    }
  }

  /// False on a standby, and on a node that is cut off. One that hears most nodes need not wait for the catalog's election.
  private func serves() async -> Bool {
    let catalog = services.plane.catalog
    if catalog.isStandby { return false }
    if 2 * (services.peers.connected.count + 1) > catalog.nodes.count { return true }
    let deadline = Deadline(nanoseconds: services.runtime.clock.monotonicNanoseconds() + 200_000_000)
    return (try? await services.plane.requireCurrentCatalog(deadline: deadline)) != nil
  }

  private func masters(_ names: [String]) async -> [Reply] {
    let flags = await serves() ? "master" : "s_down,o_down,master"
    let count = services.plane.catalog.nodes.count
    let more = [
      "role-reported", "master", "num-slaves", "0", "num-other-sentinels", "\(count - 1)", "quorum", "\(count / 2 + 1)",
    ]
    return names.map { Self.card($0, address, flags: flags, more) }
  }

  private static func id(of address: Address) -> String { Script.digest(of: Bytes(text: "\(address)")) }

  private static func card(_ name: String, _ address: Address, flags: String, _ more: [String] = []) -> Reply {
    let fields = [
      "name", name, "ip", address.host, "port", "\(address.port)", "runid", id(of: address), "flags", flags,
    ]
    return .map((fields + more).map(Reply.text))
  }

  /// The ports of the other nodes that answer, and have such a port.
  private func others(_ port: PortMode) async -> [Address] {
    let answers = try? await services.peers.ask(port == .sentinel ? .sentinelAddress : .address)
    return (answers ?? []).map(\.text).sorted().compactMap { Address($0) }
  }

  /// Some clients ask once, and then change their master only on a message. So a node offers itself when another one is gone.
  /// It begins to watch at the first question, or when a client subscribes to that message.
  func startWatching(for channels: ArraySlice<Bytes> = [switchChannel]) {
    guard channels.contains(Self.switchChannel) else { return }
    watch.withLock { $0 = $0 ?? services.peers.loop.spawn { await self.announceLosses() } }
  }

  private func announceLosses() async {
    var known: [Address] = []
    var nodes = services.peers.connected
    repeat {
      let connected = services.peers.connected
      // A node that starts opens its Redis port after it has connected.
      guard connected != nodes || known.count < connected.count, await serves() else { continue }
      nodes = connected
      let present = await others(.standalone)
      guard let lost = exchange(&known, with: present).first(where: { !present.contains($0) }) else { continue }
      for name in names {
        let text = "\(name) \(lost.host) \(lost.port) \(address.host) \(address.port)"
        _ = services.channels.deliver(Bytes(text: text), on: Self.switchChannel)
      }
    } while await services.runtime.sleep(nanoseconds: 500_000_000)
  }
}
