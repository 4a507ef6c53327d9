import Keys

/// When the record of each object was last written. Every change of an object raises its revision, also one that keeps the
/// descriptor's `version` because writers need not know of it.
///
/// Each replica derives it from the entries that it applies, so no change can leave it out. A replica that reads its store
/// anew takes the catalog's version for all objects: a revision may be too new, and is never too old.
package struct Revisions: Sendable {
  package struct Revision: Sendable {
    /// Of the catalog.
    package var version: UInt64
    /// Not before the change was committed.
    package var time: HybridTime
    /// Of a relation that has changed.
    var readLimits: ReadLimits?
    var buildSteps = BuildSteps()
    /// When the object was created; zero where this replica has not seen that.
    package var birth = HybridTime.zero

    package init(version: UInt64, time: HybridTime) {
      self.version = version
      self.time = time
    }
  }

  package private(set) var objects = ShardedMap<TableID, Revision>.byID
  /// The latest time of any revision.
  package private(set) var latest = HybridTime.zero
  /// The latest `birth`.
  package private(set) var lastBirth = HybridTime.zero
  /// The version of the catalog that last removed an object. It stands for all objects that are gone.
  fileprivate var lastRemoval: UInt64 = 0
  package var history = ObjectHistory()

  package init() {}

  package mutating func note(_ revision: Revision, of object: TableID, isRemoval: Bool) {
    objects[object] = isRemoval ? nil : revision
    if isRemoval { lastRemoval = revision.version }
    latest = max(latest, revision.time)
  }

  /// Notes all that follows from one change of an object.
  /// - Parameter committed: the time of the change itself.
  /// - Parameter isLoaded: whether the object comes from a store, which does not tell when it was created.
  package mutating func note(
    _ revision: Revision, of id: TableID, from old: TableDescriptor?, to new: TableDescriptor?, committed: HybridTime,
    isLoaded: Bool = false
  ) {
    var revision = revision
    revision.birth = objects[id]?.birth ?? (old == nil && !isLoaded ? committed : .zero)
    lastBirth = max(lastBirth, revision.birth)
    let limits = objects[id]?.readLimits
    if let old, let new, old.isStored {
      revision.readLimits = limits ?? ReadLimits(from: old.version)
      revision.readLimits?.note(from: old, to: new, at: committed)
      revision.buildSteps = objects[id]?.buildSteps ?? BuildSteps()
      revision.buildSteps.note(from: old, to: new)
    }
    note(revision, of: id, isRemoval: new == nil)
    // Reads go on in the retired relation. The entry goes with that one.
    if new == nil, let limits {
      revision.readLimits = limits
      objects[id] = revision
    }
  }
}

extension CatalogSnapshot {
  /// Whether any object may have been dropped after a version of the catalog.
  package func hasRemovedObjects(since version: UInt64) -> Bool { revisions.lastRemoval > version }

  /// Whether an object may have been made, changed or dropped after a version of the catalog.
  package func hasChanged(_ object: TableID, since version: UInt64) -> Bool {
    if let revision = revisions.objects[object] { return revision.version > version }
    // 0 stands for a sequence that is yet to be made.
    return tables[object] == nil && object != TableID(0) && revisions.lastRemoval > version
  }
}
