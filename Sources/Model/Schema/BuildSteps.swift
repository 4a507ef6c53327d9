import Coding
import Keys

/// The last changes of a table, as far as each was a step of another index's build.
///
/// Each step gives the table a new version. Two neighbouring states of an index may be in use at a time, so a transaction that has
/// written before these steps can still commit. A build waits for it before its next step.
struct BuildSteps: Sendable {
  /// Oldest first, with consecutive versions.
  private var steps: [(index: TableID, version: UInt32)] = []

  mutating func note(from old: TableDescriptor, to new: TableDescriptor) {
    if new.version == old.version { return }
    guard let index = Self.advancedIndex(from: old, to: new) else { return steps = [] }
    if let earlier = steps.lastIndex(where: { $0.index == index }) { steps.removeSubrange(...earlier) }
    steps.append((index, new.version))
  }

  /// The version before them; nil unless they have led to this one.
  func start(before version: UInt32) -> UInt32? { steps.last?.version == version ? steps[0].version - 1 : nil }

  /// Nil unless the next version of a table differs only in the step of one index.
  private static func advancedIndex(from old: TableDescriptor, to new: TableDescriptor) -> TableID? {
    let advanced = new.indexes.first { index in
      guard let before = old.index(relation: index.relation) else { return index.state == .deleteOnly }
      return switch (before.state, index.state) {
      case (.deleteOnly, .writeOnly), (.writeOnly, .ready): true
      case (.writeOnly, .writeOnly): before.readableFrom < index.readableFrom
      default: false
      }
    }
    guard new.version == old.version + 1, let id = advanced?.relation else { return nil }
    func rest(of version: TableDescriptor) -> [UInt8] {
      var table = version
      table.indexes.removeAll { $0.relation == id }
      table.version = 0
      table.partIDs = [:]
      table.partPlaces = []
      return table.encoded()
    }
    return rest(of: new) == rest(of: old) ? id : nil
  }
}

extension CatalogSnapshot {
  /// The oldest version of a table under which a transaction may have written what it commits.
  package func oldestWritableVersion(of table: TableDescriptor) -> UInt32 {
    revisions.objects[table.id]?.buildSteps.start(before: table.version) ?? table.version
  }
}
