import Keys

/// The objects of a catalog by their ids, and by all else that they are looked up by (`ObjectTag`).
///
/// A copy shares its storage, and an assignment costs what the one object costs, however many there are.
package struct ObjectTable: Sendable {
  private var objects = ShardedMap<TableID, TableDescriptor>.byID
  /// Each list is sorted.
  private var tagged = ShardedMap<ObjectTag, [TableID]>()
  package private(set) var count = 0
  /// Set in a copy whose look-ups become `CatalogDependencies`.
  var log: LookupLog?
  /// See `CatalogSnapshot.past`. It lies here, so that every catalog that is made from these objects has it.
  package var past: PastCatalog?

  package init(_ objects: some Sequence<TableDescriptor>) {
    // In this order each id goes to the end of its lists.
    for object in objects.sorted(by: { $0.id < $1.id }) { self[object.id] = object }
  }

  package subscript(id: TableID) -> TableDescriptor? {
    get {
      log?.note(id)
      return objects[id]
    }
    set {
      let old = objects[id]
      let (before, after) = (old?.tags ?? [], newValue?.tags ?? [])
      for tag in before where !after.contains(tag) { Self.remove(id, from: &tagged[tag]) }
      for tag in after where !before.contains(tag) { Self.insert(id, into: &tagged[tag]) }
      count += (newValue == nil ? 0 : 1) - (old == nil ? 0 : 1)
      objects[id] = newValue
    }
  }

  /// All objects, in no order. A statement that is about some of them finds these by a tag.
  package var values: [TableDescriptor] {
    log?.noteAll()
    return objects.values
  }

  /// Ascending.
  package func ids(_ tag: ObjectTag) -> [TableID] {
    log?.note(tag)
    return tagged[tag] ?? []
  }

  /// By id.
  package func objects(_ tag: ObjectTag) -> [TableDescriptor] { ids(tag).compactMap { self[$0] } }

  /// The objects that were assigned or removed since another table, in no order. Cheap where this one was made from that.
  package func ids(changedSince earlier: ObjectTable) -> [TableID] {
    log?.noteAll()
    return objects.keys(differingFrom: earlier.objects) { $0.isUnchangedCopy(of: $1) }
  }

  private static func insert(_ id: TableID, into list: inout [TableID]?) {
    var ids = list.take() ?? []
    ids.insert(id, at: ids.lastIndex { $0 < id }.map { $0 + 1 } ?? 0)
    list = ids
  }

  private static func remove(_ id: TableID, from list: inout [TableID]?) {
    var ids = list.take() ?? []
    if let place = ids.lastIndex(of: id) { ids.remove(at: place) }
    list = ids.isEmpty ? nil : ids
  }
}

extension ObjectTable: ExpressibleByDictionaryLiteral {
  package init(dictionaryLiteral objects: (TableID, TableDescriptor)...) {
    for (id, object) in objects { self[id] = object }
  }
}

extension ShardedMap where Key == TableID {
  /// An empty map. Ids are allocated in a row, so they spread evenly as they are.
  static var byID: Self { Self { Int($0.rawValue) } }
}
