import Runtime
import Synchronization

/// The scripts that a node knows, in memory. It asks the other nodes for one that it lacks, so `EVALSHA` works on every node.
final class ScriptCache: Sendable {
  private let peers: Peers
  private let runtime: Runtime
  private let known = Mutex<(scripts: [String: Script], byteCount: Int)>(([:], 0))

  /// A full cache begins anew. Clients answer `NOSCRIPT` by sending the script again.
  private static var bytesMax: Int { 64 << 20 }
  /// An event loop runs no longer text.
  static var briefBytesMax: Int { 128 << 10 }
  /// And it compiles no longer one, which may take quadratic time.
  private static var compiledBytesMax: Int { 8 << 10 }

  init(_ peers: Peers, _ runtime: Runtime) {
    self.peers = peers
    self.runtime = runtime
  }

  var count: Int { known.withLock { $0.scripts.count } }

  func own(_ digest: String) -> Script? { known.withLock { $0.scripts[digest] } }

  /// Nil where the text is new and long.
  func loadAtOnce(_ source: Bytes) throws -> Script? {
    // SHA-1 has collisions.
    if let script = own(Script.digest(of: source)), script.source == source { return script }
    return source.count > Self.compiledBytesMax ? nil : try add(source)
  }

  private func add(_ source: Bytes) throws -> Script {
    let script = try Script(source)
    known.withLock { known in
      if known.byteCount > Self.bytesMax { known = ([:], 0) }
      guard known.scripts.updateValue(script, forKey: script.digest) == nil else { return }
      known.byteCount += source.count + script.code.count + 4 * RedisLimits.overheadBytes
    }
    return script
  }

  func load(_ source: Bytes) async throws -> Script {
    if let script = try loadAtOnce(source) { return script }
    guard let thread = runtime.queries.last else { return try add(source) }
    return try await Task(executorPreference: thread) { try self.add(source) }.value
  }

  func find(_ digest: String) async throws -> Script? {
    if let script = own(digest) { return script }
    guard digest.utf8.count == 40,
      let answer = try await peers.ask(.script(digest: digest)).first(where: { !$0.isEmpty })
    else { return nil }
    return try await load(Bytes(answer.dropFirst()))
  }

  func forgetOwn() { known.withLock { $0 = ([:], 0) } }

  func forgetAll() async throws {
    _ = try await peers.ask(.forgetScripts)
    forgetOwn()
  }
}
