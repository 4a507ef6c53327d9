import Runtime
import Synchronization

/// The keys of one data directory: its ring, and the operator's key that the ring is saved under.
///
/// A key is in the saved ring before a file gets it, and stays there until no file has it. All calls block.
package final class DirectoryKeys: Sendable {
  private struct State {
    var operatorKey: OperatorKey
    /// Nil before `open`, and when the directory has become plain.
    var ring: KeyRing?
  }

  /// The value of `encryption_key` that asks for plain files.
  package static let off = "none"

  package let directory: String
  package let fileKeys = FileKeys()
  /// Nil while the directory is being decrypted.
  package let source: KeySource?
  private let previousKey: OperatorKey?
  private let files: any FileSystem
  private let clock: any Clock
  private let state: Mutex<State>

  package static func hasRing(in directory: String, files: any FileSystem) -> Bool {
    files.exists("\(directory)/\(KeyRing.fileName)")
  }

  /// Gets the operator's keys, and checks that one of them opens the directory's ring. It writes nothing.
  /// - Parameters:
  ///   - key: the setting `encryption_key`; empty or `off` for none.
  ///   - previousKey: the setting `previous_encryption_key`. It is read only where `key` does not open the ring.
  /// - Returns: nil for a plain directory that stays so.
  package init?(directory: String, key: String, previousKey: String, files: any FileSystem, clock: any Clock) throws {
    let source = key.isEmpty || key == Self.off ? nil : KeySource(key, setting: "encryption_key")
    let given = try source?.read()
    var previous: OperatorKey?
    if let sealed = try KeyRing.Sealed.read(in: directory, files: files), try given.flatMap(sealed.open) == nil {
      // An empty setting may be a mistake, so it never decrypts.
      guard !key.isEmpty else { throw EncryptionError.missingKey(for: directory) }
      previous = previousKey.isEmpty ? nil : try KeySource(previousKey, setting: "previous_encryption_key").read()
      guard try previous.flatMap(sealed.open) != nil else {
        throw Self.wrongKeys(given, previous, for: sealed, in: directory)
      }
    }
    guard let operatorKey = given ?? previous else { return nil }
    self.directory = directory
    self.source = source
    self.previousKey = previous
    self.files = files
    self.clock = clock
    state = Mutex(State(operatorKey: operatorKey))
  }

  private static func wrongKeys(
    _ key: OperatorKey?, _ previous: OperatorKey?, for ring: KeyRing.Sealed, in directory: String
  ) -> EncryptionError {
    let given = [("encryption_key", key), ("previous_encryption_key", previous)].compactMap { setting, key in
      key.map { "\(setting) gives key \($0.fingerprint)" }
    }
    let cause = given.isEmpty ? "no key is given" : "the key is wrong: " + given.joined(separator: ", and ")
    return EncryptionError(
      "\(directory) is encrypted under key \(ring.fingerprint), and \(cause)",
      hint: "The data is unchanged. Give that key as encryption_key; to change it or to decrypt, give it as "
        + "previous_encryption_key.")
  }

  /// Reads the ring or makes one, and gives its keys to stores and log. The caller has locked the directory.
  /// - Parameter hasPlainData: whether a node without a key has written here.
  package func open(hasPlainData: Bool) throws {
    try state.withLock { state in
      var (saved, hasNewOperatorKey): (KeyRing?, Bool) = (nil, false)
      if let sealed = try KeyRing.Sealed.read(in: directory, files: files) {
        saved = try sealed.open(with: state.operatorKey)
        hasNewOperatorKey = saved == nil
        saved = try saved ?? previousKey.flatMap(sealed.open)
        if saved == nil { throw Self.wrongKeys(state.operatorKey, previousKey, for: sealed, in: directory) }
      }
      var ring = saved ?? KeyRing(now: nowSeconds)
      let hasPlainStores = try ring.requireKeys(of: directory, on: files)
      if hasPlainData || hasPlainStores || source == nil { ring.mayHavePlainFiles = true }
      // The earlier operator's key opens any copy of the earlier ring.
      if hasNewOperatorKey { ring.addKey(now: nowSeconds) }
      if ring != saved { try save(ring, under: state.operatorKey) }
      use(ring, in: &state)
    }
  }

  /// Adds a key for all that is written from now on. The ring goes under the key that the operator's file or command gives now.
  package func addKey() throws {
    guard let source else { throw EncryptionError("the node is being decrypted") }
    let operatorKey = try source.read()
    try state.withLock { state in
      guard var ring = state.ring else { throw EncryptionError("the node has not opened its keys") }
      ring.addKey(now: nowSeconds)
      try save(ring, under: operatorKey)
      state.operatorKey = operatorKey
      use(ring, in: &state)
    }
  }

  /// The key that all files are to have; 0 for none.
  var goal: UInt64 { source == nil ? 0 : state.withLock { $0.ring?.newestID ?? 0 } }

  /// Every file has the key `reached`. Unless there is a newer one by now, the ring forgets all others.
  func retireKeys(before reached: UInt64) throws {
    try state.withLock { state in
      guard var ring = state.ring, ring.newestID == reached else { return }
      ring.retireEarlierKeys()
      try save(ring, under: state.operatorKey)
      use(ring, in: &state)
    }
  }

  /// No file is encrypted any more.
  func removeRing() throws {
    if Self.hasRing(in: directory, files: files) { try files.remove("\(directory)/\(KeyRing.fileName)") }
    try files.syncDirectory(directory)
    fileKeys.use([:], current: 0)
    state.withLock { $0.ring = nil }
  }

  /// Without the bytes that are left.
  var status: EncryptionStatus {
    var status = EncryptionStatus()
    let state = state.withLock { $0 }
    guard let ring = state.ring else { return status }
    status.state =
      source == nil
      ? .decrypting : ring.mayHavePlainFiles ? .encrypting : ring.secrets.count > 1 ? .rotating : .encrypted
    (status.keyGeneration, status.keyCreatedSeconds) = (ring.generation, ring.createdSeconds)
    status.operatorKey = state.operatorKey.fingerprint
    return status
  }

  private var nowSeconds: UInt64 { clock.wallMicroseconds() / 1_000_000 }

  private func save(_ ring: KeyRing, under key: OperatorKey) throws(FileError) {
    try files.replace("\(directory)/\(KeyRing.fileName)", with: ring.encoded(under: key))
  }

  private func use(_ ring: KeyRing, in state: inout State) {
    fileKeys.use(ring.secrets, current: source == nil ? 0 : ring.newestID)
    state.ring = ring
  }
}
