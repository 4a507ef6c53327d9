import Schema
import Values

/// What sessions ask of the node's service for backups and branches.
package protocol BackupPlane: Sendable {
  /// Carries out an encoded request of `apus backup`, `apus restore` or `apus branch`.
  func answer(_ request: [UInt8]) async throws(SQLError) -> [UInt8]

  /// Makes a database that is a copy of another one as it is now.
  /// - Parameters:
  ///   - template: nil for the cluster's own database.
  ///   - record: that of the new database.
  func copy(_ template: DatabaseName?, as record: TableDescriptor) async throws(SQLError)
}
