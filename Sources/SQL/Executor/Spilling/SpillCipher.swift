import COpenSSL
import Values

/// Encrypts one spill file, with AES-256 in counter mode and a key that is only in the query's memory.
///
/// A query runs on its client's node, which the rules of its tables may forbid. Without the key the file has no value of a row.
struct SpillCipher: Sendable {
  private let key = (0..<4).flatMap { _ in withUnsafeBytes(of: UInt64.random(in: .min ... .max), Array.init) }

  /// Encrypts a piece of the file, or decrypts it.
  /// - Parameter offset: where the piece begins. No two pieces share a counter, since it is the counter's upper half.
  func apply(to piece: [UInt8], at offset: Int) throws(SQLError) -> [UInt8] {
    let context = EVP_CIPHER_CTX_new()
    defer { EVP_CIPHER_CTX_free(context) }
    let counter = withUnsafeBytes(of: UInt64(offset).bigEndian, Array.init) + [UInt8](repeating: 0, count: 8)
    var (result, count) = ([UInt8](repeating: 0, count: piece.count), Int32(0))
    guard context != nil, let length = Int32(exactly: piece.count),
      EVP_EncryptInit_ex(context, EVP_aes_256_ctr(), nil, key, counter) == 1,
      EVP_EncryptUpdate(context, &result, &count, piece, length) == 1, count == length
    else { throw SQLError(.ioError, "a temporary file cannot be encrypted") }
    return result
  }
}
