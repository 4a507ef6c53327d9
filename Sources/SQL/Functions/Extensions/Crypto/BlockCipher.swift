private import CLibSSL
import Values

/// The ciphers of `pgcrypto` that OpenSSL's default provider has, by their numbers in OpenPGP (RFC 4880, 9.2).
enum BlockCipher: UInt8 {
  case tripleDES = 2
  case aes128 = 7
  case aes192, aes256

  enum Mode: String { case ecb, cbc, cfb }

  static let available = "Use AES or 3DES. OpenSSL's default provider lacks Blowfish, CAST5, DES and Twofish."

  var blockSize: Int { self == .tripleDES ? 8 : 16 }
  var keySize: Int { self == .aes128 ? 16 : self == .aes256 ? 32 : 24 }

  /// Cuts the key and the initialization vector to size, or fills them up with zeros.
  /// - Returns: nil if the input ends within a block, or has a wrong padding.
  func run(
    _ input: ArraySlice<UInt8>, encrypts: Bool, key: [UInt8], vector: [UInt8] = [], mode: Mode = .cfb,
    pads: Bool = false
  ) -> [UInt8]? {
    let name = (self == .tripleDES ? "des-ede3-" : "aes-\(8 * keySize)-") + mode.rawValue
    let zeros = [UInt8](repeating: 0, count: 32)
    let state = EVP_CIPHER_CTX_new()
    defer {
      EVP_CIPHER_CTX_free(state)
      // TLS connections on this thread read the same queue of errors.
      ERR_clear_error()
    }
    guard let state, let count = Int32(exactly: input.count),
      EVP_CipherInit_ex(state, EVP_get_cipherbyname(name), nil, key + zeros, vector + zeros, encrypts ? 1 : 0) == 1,
      EVP_CIPHER_CTX_set_padding(state, pads ? 1 : 0) == 1
    else { return nil }
    var output = [UInt8](repeating: 0, count: input.count + blockSize)
    var last = zeros
    var outputCount: Int32 = 0
    var lastCount: Int32 = 0
    guard input.withUnsafeBufferPointer({ EVP_CipherUpdate(state, &output, &outputCount, $0.baseAddress, count) }) == 1,
      EVP_CipherFinal_ex(state, &last, &lastCount) == 1
    else { return nil }
    output.replaceSubrange(Int(outputCount)..., with: last.prefix(Int(lastCount)))
    return output
  }
}

extension BlockCipher {
  init(number: UInt8) throws(SQLError) {
    guard let known = BlockCipher(rawValue: number) else {
      throw .crypto("Unsupported cipher algorithm", hint: Self.available)
    }
    self = known
  }

  /// CFB, the mode of OpenPGP.
  func feedback(_ input: ArraySlice<UInt8>, encrypts: Bool, key: [UInt8], vector: [UInt8] = []) throws(SQLError)
    -> [UInt8]
  {
    guard let output = run(input, encrypts: encrypts, key: key, vector: vector) else {
      throw .crypto("Cipher cannot be initialized")
    }
    return output
  }
}

func secretRandomBytes(_ count: Int) throws(SQLError) -> [UInt8] {
  var bytes = [UInt8](repeating: 0, count: count)
  guard RAND_bytes(&bytes, Int32(count)) == 1 else { throw .crypto("Failed to generate strong random bits") }
  return bytes
}

extension SQLError {
  /// `pgcrypto` has one SQLSTATE for nearly all failures.
  static func crypto(_ message: String, hint: String? = nil) -> SQLError { SQLError("39000", message, hint: hint) }

  /// The error does not say which check failed, since that would help to guess the plaintext.
  static let corruptMessage = crypto("Wrong key or corrupt data")
}
