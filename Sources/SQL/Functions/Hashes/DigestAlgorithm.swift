import COpenSSL
import Expressions
import Values

/// The digests that SQL has functions for, as OpenSSL computes them.
enum DigestAlgorithm: String, CaseIterable {
  case md5, sha1, sha224, sha256, sha384, sha512

  func callAsFunction(_ message: [UInt8]) throws(SQLError) -> [UInt8] {
    let algorithm =
      switch self {
      case .md5: EVP_md5()
      case .sha1: EVP_sha1()
      case .sha224: EVP_sha224()
      case .sha256: EVP_sha256()
      case .sha384: EVP_sha384()
      case .sha512: EVP_sha512()
      }
    var digest = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
    var count: UInt32 = 0
    // OpenSSL refuses an algorithm that a policy of the machine forbids, as MD5 may be.
    guard EVP_Digest(message, message.count, &digest, &count, algorithm, nil) == 1 else {
      throw SQLError(.internalError, "could not compute \(rawValue.uppercased()) hash: unsupported")
    }
    return Array(digest.prefix(Int(count)))
  }
}

extension DigestAlgorithm {
  /// RFC 2104.
  func authenticating(_ message: [UInt8], key: [UInt8]) throws(SQLError) -> [UInt8] {
    let blockSize = self == .sha384 || self == .sha512 ? 128 : 64
    var block = key.count > blockSize ? try self(key) : key
    block += [UInt8](repeating: 0, count: blockSize - block.count)
    return try self(block.map { $0 ^ 0x5c } + (try self(block.map { $0 ^ 0x36 } + message)))
  }
}

func hexadecimal(_ bytes: some Sequence<UInt8>) -> String {
  let digits = Array("0123456789abcdef".utf8)
  return String(decoding: bytes.flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] }, as: UTF8.self)
}
