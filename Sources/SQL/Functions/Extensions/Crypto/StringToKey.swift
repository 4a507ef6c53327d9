private import CLibSSL
import Expressions
import Values

/// How OpenPGP makes a key of a password (S2K; RFC 4880, 3.7).
struct StringToKey {
  static let digests: [UInt8: String] = [1: "md5", 2: "sha1", 3: "ripemd160", 8: "sha256", 9: "sha384", 10: "sha512"]
  static let unknownDigest = SQLError.crypto("Unsupported digest algorithm")

  /// 0 hashes the password, 1 adds a salt, and 3 repeats both.
  private let mode: UInt8
  private let digest: UInt8
  private let salt: [UInt8]
  private let codedCount: UInt8

  /// How many bytes mode 3 hashes. The format allows 62 MiB at most.
  static func byteCount(_ coded: UInt8) -> Int { (16 + Int(coded & 15)) << (Int(coded >> 4) + 6) }

  init(_ options: PGPOptions) throws(SQLError) {
    mode = options.passwordMode
    digest = options.passwordDigest
    salt = mode == 0 ? [] : try secretRandomBytes(8)
    if let wanted = options.passwordCount {
      codedCount = (0...UInt8.max).first { Self.byteCount($0) >= wanted } ?? .max
    } else {
      // From 65,536 to 253,952 bytes, as PostgreSQL's manual says.
      codedCount = 96 + (try secretRandomBytes(1))[0] % 32
    }
  }

  init(from input: inout ArraySlice<UInt8>) throws(SQLError) {
    mode = try input.takeByte()
    digest = try input.takeByte()
    guard mode <= 1 || mode == 3 else { throw .crypto("Bad S2K mode") }
    salt = try input.take(mode == 0 ? 0 : 8)
    codedCount = mode == 3 ? try input.takeByte() : 0
  }

  var encoded: [UInt8] { [mode, digest] + salt + (mode == 3 ? [codedCount] : []) }

  func key(for cipher: BlockCipher, password: [UInt8], _ context: EvaluationContext) throws(SQLError) -> [UInt8] {
    var chunk = salt + password
    let total = max(chunk.count, mode == 3 ? Self.byteCount(codedCount) : 0)
    while chunk.count < min(total, 8192) { chunk += chunk }
    let state = EVP_MD_CTX_new()
    defer {
      EVP_MD_CTX_free(state)
      // TLS connections on this thread read the same queue of errors.
      ERR_clear_error()
    }
    guard let state, let name = Self.digests[digest] else { throw Self.unknownDigest }
    var key: [UInt8] = []
    // Each further digest that the key needs begins with one more zero.
    var zeros: [UInt8] = []
    while key.count < cipher.keySize {
      guard EVP_DigestInit_ex(state, EVP_get_digestbyname(name), nil) == 1,
        EVP_DigestUpdate(state, zeros, zeros.count) == 1
      else { throw Self.unknownDigest }
      for done in stride(from: 0, to: total, by: max(chunk.count, 1)) {
        try context.checkCancellation()
        guard EVP_DigestUpdate(state, chunk, min(chunk.count, total - done)) == 1 else { throw Self.unknownDigest }
      }
      var hash = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
      var count: UInt32 = 0
      guard EVP_DigestFinal_ex(state, &hash, &count) == 1 else { throw Self.unknownDigest }
      key += hash.prefix(Int(count))
      zeros.append(0)
    }
    return Array(key.prefix(cipher.keySize))
  }
}
