/// Encrypts the bodies of a log's records. Checksums cover the encrypted bytes, so damage shows without a key.
package protocol LogCipher: Sendable {
  /// Each call has to use another keystream: the log cuts torn frames off, and writes others in their place.
  /// - Returns: nil where the body is to stay plain.
  func encrypt(_ body: [UInt8]) -> [UInt8]?
  /// - Returns: nil where the cipher does not have the body's key.
  func decrypt(_ body: ArraySlice<UInt8>) -> [UInt8]?
}
