import Encryption
import Keys
import Runtime

extension NodeIdentityFile {
  /// Opens or makes the directory's key ring, and marks the directory before its first encrypted byte. Blocks.
  /// - Throws: where the node must not start with these keys, or without any.
  mutating func openKeys(of configuration: NodeCoreConfiguration, files: any FileSystem) throws {
    let directory = configuration.dataDirectory
    let hasRing = DirectoryKeys.hasRing(in: directory, files: files)
    guard hasRing || !isEncrypted else { throw EncryptionError.missingRing(in: directory) }
    guard let keys = configuration.encryption else {
      if hasRing { throw EncryptionError.missingKey(for: directory) }
      return
    }
    guard hasRing || founders == nil || format >= ClusterVersion.encryption else {
      throw NodeStartError(
        "\(directory) cannot be encrypted yet: its cluster is at version \(format), and may go back to a release without encryption",
        hint: "Start the node without encryption_key, and run apus upgrade finalize first.")
    }
    try keys.open(hasPlainData: !isEncrypted && files.exists("\(directory)/wal"))
    try mark(isEncrypted: true, files: files)
  }
}
