import COpenSSL
import Crypto

/// A compiled Lua script. Its text may begin with a line like `#!lua flags=no-writes`.
struct Script: Sendable {
  let source: Bytes
  let digest: String
  let code: Bytes
  let isReadOnly: Bool
  private(set) var isLibrary = false
  /// What a run of a library calls. Without it, the run lists the library's functions.
  private(set) var function: String?

  static let flags = ["no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"]

  init(_ source: Bytes) throws {
    (self.source, digest) = (source, Self.digest(of: source))
    guard source.starts(with: "#!".utf8) else {
      code = try LuaState().compile(source)
      isReadOnly = false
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
    // The end of the first line stays, so that line numbers are right.
    code = try LuaState().compile(Bytes(source[end...]))
    isReadOnly = given.contains("no-writes")
  }

  init(library code: Bytes, calling function: String?, isReadOnly: Bool = true) {
    source = []
    digest = ""
    isLibrary = true
    self.code = code
    self.function = function
    self.isReadOnly = isReadOnly
  }

  /// SHA-1, in hexadecimal digits.
  static func digest(of bytes: Bytes) -> String {
    var digest = Bytes(repeating: 0, count: 20)
    let status = EVP_Digest(bytes, bytes.count, &digest, nil, EVP_sha1(), nil)
    precondition(status == 1, "OpenSSL cannot compute SHA-1")
    return Digest.hex(digest)
  }
}
