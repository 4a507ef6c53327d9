import Coding
import Keys

// An index build gives its table a new version with each step. Two neighbouring states of an index may be in use at a time, so
// a transaction that has written under the version before a step can still commit. The build waits for it before its next step.

extension TableDescriptor {
  /// Whether this is the next version of a table, and differs only in indexes that are being built.
  func isBuildStep(after old: TableDescriptor) -> Bool {
    let built = indexes.filter { index in
      guard let before = old.index(relation: index.relation)?.state else { return index.state == .deleteOnly }
      return before == .deleteOnly && index.state == .writeOnly || before == .writeOnly && index.state != .dropping
    }.map(\.relation)
    guard version == old.version + 1, !built.isEmpty else { return false }
    func rest(of version: TableDescriptor) -> [UInt8] {
      var table = version
      table.indexes.removeAll { built.contains($0.relation) }
      table.version = 0
      table.partIDs = [:]
      table.partPlaces = []
      var writer = ByteWriter()
      writer.write(table)
      return writer.bytes
    }
    return rest(of: self) == rest(of: old)
  }
}

extension CatalogSnapshot {
  /// The oldest version of a table under which a transaction may have written what it commits.
  package func oldestWritableVersion(of table: TableDescriptor) -> UInt32 {
    // A transaction that changes a table also raises its version, and leaves the rest as it is.
    guard revisions.objects[table.id]?.buildStep == table.version, pending[table.id] == nil,
      clusterVersion >= ClusterVersion.patientBuilds
    else { return table.version }
    return table.version - 1
  }
}
