import COpenSSL
import Passwords
import Runtime
import Synchronization

/// The text of a Lua script, which may begin with a line like `#!lua flags=no-writes`.
struct Script: Sendable {
  let source: Bytes
  let digest: String
  /// Without that line, but with its end, so that line numbers stay right.
  let body: Bytes
  let isReadOnly: Bool

  private static let flags = ["no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"]

  init(_ source: Bytes) throws {
    (self.source, digest) = (source, Self.digest(of: source))
    guard source.starts(with: "#!".utf8) else {
      (body, isReadOnly) = (source, false)
      return
    }
    guard let end = source.firstIndex(of: 10) else { throw CommandError("Invalid script shebang") }
    let words = Bytes(source[..<end]).text.split(whereSeparator: \.isWhitespace)
    guard words[0] == "#!lua" else { throw CommandError("Unexpected engine in script shebang: \(words[0])") }
    var given: [Substring] = []
    for word in words.dropFirst() {
      guard word.hasPrefix("flags=") else { throw CommandError("Unknown lua shebang option: \(word)") }
      given += word.dropFirst(6).split(separator: ",")
    }
    if let flag = given.first(where: { !Self.flags.contains(String($0)) }) {
      throw CommandError("Unexpected flag in script shebang: \(flag)")
    }
    (body, isReadOnly) = (Bytes(source[end...]), given.contains("no-writes"))
  }

  /// SHA-1, in hexadecimal digits.
  static func digest(of bytes: Bytes) -> String {
    var digest = Bytes(repeating: 0, count: 20)
    let status = EVP_Digest(bytes, bytes.count, &digest, nil, EVP_sha1(), nil)
    precondition(status == 1, "OpenSSL cannot compute SHA-1")
    return Digest.hex(digest)
  }

  /// - Throws: where it does not compile.
  func requireValid(_ services: RedisServices) async throws {
    let thread = await services.scriptThreads.take()
    defer { services.scriptThreads.giveBack(thread) }
    try await withCheckedThrowingContinuation { (done: CheckedContinuation<Void, any Error>) in
      thread.submit(on: services.peers.loop, { try LuaState { _ in .null }.compile(self) }) { done.resume(with: $0) }
    }
  }
}

/// The scripts that a node knows, in memory. It asks the other nodes for one that it lacks, so `EVALSHA` works on every node.
final class ScriptCache: Sendable {
  private let peers: Peers
  private let known = Mutex<(sources: [String: Bytes], byteCount: Int)>(([:], 0))

  /// A full cache begins anew. Clients answer `NOSCRIPT` by sending the script again.
  private static var bytesMax: Int { 64 << 20 }

  init(_ peers: Peers) { self.peers = peers }

  func own(_ digest: String) -> Bytes? { known.withLock { $0.sources[digest] } }

  func add(_ script: Script) {
    known.withLock { known in
      if known.byteCount > Self.bytesMax { known = ([:], 0) }
      guard known.sources.updateValue(script.source, forKey: script.digest) == nil else { return }
      known.byteCount += script.source.count + 4 * RedisLimits.overheadBytes
    }
  }

  func source(of digest: String) async throws -> Bytes? {
    if let source = own(digest) { return source }
    guard digest.utf8.count == 40,
      let answer = try await peers.ask(.script(digest: digest)).first(where: { !$0.isEmpty })
    else { return nil }
    let script = try Script(Bytes(answer.dropFirst()))
    add(script)
    return script.source
  }

  func forgetOwn() { known.withLock { $0 = ([:], 0) } }

  func forgetAll() async throws {
    _ = try await peers.ask(.forgetScripts)
    forgetOwn()
  }
}
