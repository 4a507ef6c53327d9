import Encryption
import Keys
import Runtime

extension NodeIdentityFile {
  /// - Throws: where the node must not start on its directory with a key, or without one.
  package func requireFit(isKeyGiven: Bool, in directory: String, files: any FileSystem) throws {
    if DirectoryKeys.hasRing(in: directory, files: files) {
      guard isKeyGiven else { throw EncryptionError.missingKey(for: directory) }
    } else if isEncrypted {
      throw EncryptionError.missingRing(in: directory)
    }
  }

  /// Opens or makes the directory's key ring, and marks the directory before its first encrypted byte. Blocks.
  mutating func openKeys(of configuration: NodeCoreConfiguration, files: any FileSystem) throws {
    let directory = configuration.dataDirectory
    try requireFit(isKeyGiven: configuration.encryption != nil, in: directory, files: files)
    guard let keys = configuration.encryption else { return }
    try keys.open(hasPlainData: !isEncrypted && files.exists("\(directory)/wal"))
    try mark(isEncrypted: true, files: files)
  }
}
