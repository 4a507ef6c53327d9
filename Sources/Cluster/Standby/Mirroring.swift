import Backups
import Catalog
import CatalogChanges
import Coding
import Keys
import PlacementRules
import Schema
import Values

// What a standby has to change in its catalog, as pure functions of the source's catalog at two times and of its own.

extension CatalogImage {
  var objects: [TableDescriptor] { catalog.tables.values.sorted { $0.id < $1.id }.map(\.versionless) }
  var keys: BackedUpKeys { BackedUpKeys(in: catalog, from: time) { _ in true } }

  func position(of object: TableDescriptor) -> SequencePosition? {
    object.sequence.map { positions[object.id] ?? .before($0.start) }
  }
}

extension StandbyChange.Mirror {
  /// - Parameter before: what the standby has; nil where it has to copy everything.
  /// - Throws: 40001 where another follower has gone on. A storage without its pair would be loaded into a relation that readers see.
  init(from before: CatalogImage?, to after: CatalogImage, in own: CatalogSnapshot) throws(SQLError) {
    self.init()
    // Both have the same objects and partitions, so the standby needs no record of which storage is which.
    for theirs in before?.catalog.tables.values ?? [] where theirs.isStored {
      let ours = own.tables[theirs.id]
      storages[theirs.storage] = ours?.storage
      for (number, storage) in theirs.partitionStorages.all {
        storages[storage.id] = ours?.partitionStorages[number]?.id
      }
      guard theirs.storages.allSatisfy({ storages[$0] != nil }) else {
        throw SQLError(.serializationFailure, "the standby's \"\(theirs.name)\" is not that of its position")
      }
    }
    objects = after.objects.filter { before?.catalog.tables[$0.id]?.versionless.encoded != $0.encoded }
    for object in objects {
      positions[object.id] = after.position(of: object)
      if object.isStored, storages[object.storage] == nil { splits[object.id] = after.splits(of: object) }
    }
    dropped = own.tables.values.map(\.id).filter { $0 != .standbyPosition && after.catalog.tables[$0] == nil }.sorted()
  }
}

extension TableDescriptor {
  /// The standby counts its own versions. The first one of a schema `public` stands for a comment.
  var versionless: TableDescriptor {
    var object = self
    if isSchema, version == 1, comments.isEmpty, name.split(separator: "\u{1f}").last == "public" {
      object.comments[.whole] = "standard public schema"
    }
    object.version = 0
    return object
  }

  var encoded: [UInt8] {
    var writer = ByteWriter()
    writer.write(self)
    return writer.bytes
  }
}

extension SourceSettings {
  private func options(of name: String) -> [TablespaceOption]? {
    tablespaces[name]?.map { TablespaceOption(name: $0.name, value: $0.value) }
  }

  /// The tablespaces that the standby has to make or change. One keeps its rule here until the source changes its own.
  /// - Throws: 55000 for a rule that the standby's nodes cannot keep.
  func tablespaces(from before: CatalogImage?, to after: CatalogImage, in own: CatalogSnapshot) throws(SQLError)
    -> [TablespaceDescriptor]
  {
    var changed: [TablespaceDescriptor] = []
    for id in Set(after.catalog.tablespaces.keys).union([TablespaceDescriptor.clusterID]).sorted() {
      let theirs = after.catalog.tablespaces[id]
      let name = theirs?.name ?? TablespaceDescriptor.clusterName
      let isUnchanged = before.map { $0.catalog.tablespaces[id] == theirs } ?? false
      // The cluster's own tablespace is there without a rule, too.
      let isKept = isUnchanged && own.hasTablespace(id)
      guard let options = options(of: name) ?? (isKept ? own.tablespaces[id] : theirs)?.options else { continue }
      var wanted = try TablespaceDescriptor(id: id, name: name, options: options)
      var obstacle: PlacementObstacle? { VoterChoice(rule: wanted.rule, nodes: own.placementNodes).impossibility }
      if wanted != own.tablespaces[id], obstacle != nil, let fallback = self.options(of: Self.anyTablespace) {
        wanted = try TablespaceDescriptor(id: id, name: name, options: fallback)
      }
      // The source may have made this one by itself, for Redis's functions, and that must not stop its standby.
      if wanted != own.tablespaces[id], obstacle != nil, name == TablespaceDescriptor.referenceName,
        self.options(of: name) == nil, !wanted.rule.confines
      {
        let cluster =
          changed.first { $0.id == TablespaceDescriptor.clusterID } ?? own.tablespaces[TablespaceDescriptor.clusterID]
        let fitting = TablespaceDescriptor.referenceOptions(
          votersLike: cluster?.options ?? [], nodeCount: own.nodes.values.count { !$0.isLeaving })
        wanted = try TablespaceDescriptor(id: id, name: name, options: fitting)
      }
      if wanted == own.tablespaces[id] { continue }
      if let obstacle {
        throw .refusal(
          "the standby cannot keep the rule of tablespace \"\(name)\": \(obstacle)",
          hint: "Add nodes, or give it another rule with apus standby follow --placement.")
      }
      // The rows of the other one would follow this rule until the copy ends.
      if before == nil, let other = own.tablespaces[id], other.name != name, other.rule.confines,
        own.tables.values.contains(where: { $0.tablespace == id })
      {
        throw .refusal(
          "tablespace \"\(other.name)\" has the OID that \"\(name)\" has on the source",
          hint: "Follow with a new cluster.")
      }
      changed.append(wanted)
    }
    return changed
  }
}
