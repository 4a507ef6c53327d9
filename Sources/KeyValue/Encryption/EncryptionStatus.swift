/// How far one node has encrypted its files.
package struct EncryptionStatus: Codable, Sendable, Equatable {
  package enum State: String, Codable, Sendable, CaseIterable {
    /// The node has no key.
    case plain
    /// Some files may be plain.
    case encrypting
    /// Some files may have an earlier key.
    case rotating
    /// All files have the newest key, and the ring has no other.
    case encrypted
    /// Encryption is being turned off.
    case decrypting
  }

  package var state = State.plain
  /// The number of the newest key, and when it was made in seconds since 1970.
  package var keyGeneration: Int?
  package var keyCreatedSeconds: UInt64?
  /// The fingerprint of the operator's key.
  package var operatorKey: String?
  /// What is left to rewrite.
  package var plainBytes = 0
  package var oldKeyBytes = 0
  /// Why the rewrite does not go on.
  package var problem: String?

  package init() {}

  package var isRewriting: Bool { state != .plain && state != .encrypted }
}
