import Keys
import Values

/// An index or a constraint that a partition has.
package struct HeldPart: Sendable {
  package var part: PartitionPart
  /// Whether the table keeps it for the sake of this partition. Else it serves the table, or a partition above, too.
  package var isOwn: Bool
  /// In `pg_class` and in `pg_constraint`.
  package var indexOID: UInt32
  package var constraintOID: UInt32
}

/// An index or a constraint as a partitioned table keeps it.
struct PartSource {
  /// Its object id.
  var id: TableID
  var name: String
  var role: PartitionPart.Role
  var scope: PartitionScope?
  /// What PostgreSQL names the index of a partition after.
  var columns: [String] = []
  var isExclusion = false
}

extension TableDescriptor {
  var partSources: [PartSource] {
    func id(of part: ObjectPart) -> TableID { TableID(partIDs[part] ?? 0) }
    var all: [PartSource] = keyAndIndexes.map { index in
      let keys: [String] = index.userKeys(of: self).map { key in
        if let position = key.column { return columns[position].name }
        let function = key.sql.prefix { $0.isLetter || $0.isNumber || $0 == "_" }
        return !function.isEmpty && key.sql.dropFirst(function.count).first == "(" ? String(function) : "expr"
      }
      return PartSource(
        id: index.relation == TableID(0) ? id(of: .primaryKeyIndex) : index.relation, name: index.name,
        role: index.role, scope: scope(of: index),
        columns: index.isPrimaryKey ? [] : keys + index.includes.map { columns[$0].name },
        isExclusion: index.isExclusion)
    }
    for check in checks where check.notNullPosition == nil {
      all.append(
        PartSource(id: id(of: .constraint(check.name)), name: check.name, role: .check, scope: scope(of: check)))
    }
    return all
      + foreignKeys.map {
        PartSource(id: id(of: .constraint($0.name)), name: $0.name, role: .foreignKey, scope: $0.scope)
      }
  }
}

extension CatalogSnapshot {
  /// With the indexes that it could have and does not list (`missing`).
  package func parts(ofPartition object: TableDescriptor) -> [HeldPart] {
    guard !object.isRegion, let table = object.partition.flatMap({ tables[$0.table] }) else { return [] }
    return heldParts(of: table.id) { derivedParts(of: table) }[object.id] ?? []
  }

  /// The index of a partition that has this name in a schema.
  package func partitionIndex(schema: String, name: String) -> (partition: TableDescriptor, held: HeldPart)? {
    for table in tables.ids(.partitioned) {
      for object in partitions(ofTable: table) where object.schema == schema {
        let found = parts(ofPartition: object).first { held in
          held.part.role.isIndex && held.part.state != .missing && held.part.name.utf8.elementsEqual(name.utf8)
        }
        if let found { return (object, found) }
      }
    }
    return nil
  }

  private func derivedParts(of table: TableDescriptor) -> [TableID: [HeldPart]] {
    let sources = table.partSources
    let scopes = Dictionary(sources.map { ($0.id, $0.scope) }) { first, _ in first }
    let places: [(id: TableID?, scope: PartitionScope?)] = table.places(of: sources).map { place in
      switch place {
      case .held(let id): (id, scopes[id] ?? nil)
      case .vacant(let scope): (nil, scope)
      }
    }
    let stored = Dictionary(grouping: table.partitionParts, by: \.partition)
    var taken = TextSet(table.partitionParts.filter { $0.role.isIndex && $0.state != .missing }.map(\.name))
    var all: [TableID: [HeldPart]] = [:]
    for object in partitions(of: table) {
      guard let number = object.partition?.number else { continue }
      // No ids are allocated for what a partition has from above: they follow from its own.
      let first: UInt32 = 1 << 30 | (object.id.rawValue % (1 << 20)) << 10
      let covering = places.filter { $0.scope?.numbers.contains(number) ?? true }
      for source in sources where source.scope?.numbers.contains(number) ?? true {
        let oid = first + 2 * UInt32(covering.firstIndex { $0.id == source.id } ?? covering.count)
        let isOwn = source.scope?.isOwned(by: object) ?? false
        var part = PartitionPart(
          partition: object.id, source: source.name, name: source.name, role: source.role,
          state: isOwn ? .separate : .attached)
        if let known = stored[object.id]?.first(where: part.hasSource) {
          part = known
        } else if !isOwn {
          if let above = object.partition?.parent.flatMap({ all[$0] })?.first(where: { $0.part.hasSource(of: part) }) {
            (part.name, part.role) = (above.part.name, above.part.role)
            if above.part.state == .missing { part.state = .missing }
          }
          if source.role.isIndex {
            part.name = Self.indexName(of: object.name, source, part.role) { name in
              taken.contains(name) || relation(schema: object.schema, name: name) != nil
            }
            taken.insert(part.name)
          }
        }
        let constraint = isOwn ? table.partIDs[.constraint(source.name)] : nil
        all[object.id, default: []].append(
          HeldPart(
            part: part, isOwn: isOwn, indexOID: isOwn && source.role.isIndex ? source.id.rawValue : oid,
            constraintOID: constraint ?? oid + 1))
      }
    }
    return all
  }

  /// As PostgreSQL chooses it: the longer of table and columns is shortened, and a number makes it unique.
  private static func indexName(
    of table: String, _ source: PartSource, _ role: PartitionPart.Role, isTaken: (String) -> Bool
  ) -> String {
    let suffix = role == .primaryKey ? "pkey" : source.isExclusion ? "excl" : role == .unique ? "key" : "idx"
    var number = 0
    while true {
      let end = "_\(suffix)\(number == 0 ? "" : String(number))"
      var (front, middle) = (table, role == .primaryKey ? "" : "_" + source.columns.joined(separator: "_"))
      while front.utf8.count + middle.utf8.count + end.utf8.count > 63 {
        if front.utf8.count >= middle.utf8.count {
          front.unicodeScalars.removeLast()
        } else {
          middle.unicodeScalars.removeLast()
        }
      }
      if !isTaken(front + middle + end) { return front + middle + end }
      number += 1
    }
  }
}

/// Finds the indexes and constraints of partitions, which have no descriptors of their own.
package struct PartitionPartIndex: Sendable {
  /// The partition that has each object id.
  package private(set) var owners: [UInt32: TableID] = [:]
  package private(set) var indexes: [CatalogSnapshot.QualifiedName: UInt32] = [:]
  /// The partitions that have an index or a constraint of each name, ascending.
  package private(set) var partitions: [String: [TableID]] = [:]

  init(_ catalog: CatalogSnapshot) {
    // Those of other databases have a mark in the names of their schemas.
    for object in catalog.tables.ids(.partitioned).flatMap(catalog.partitions(ofTable:))
    where !object.schema.utf8.contains(0x1f) {
      for held in catalog.parts(ofPartition: object) where held.part.state != .missing {
        owners[held.constraintOID] = object.id
        partitions[held.part.name, default: []].append(object.id)
        guard held.part.role.isIndex else { continue }
        owners[held.indexOID] = object.id
        indexes[CatalogSnapshot.QualifiedName(schema: object.schema, name: held.part.name)] = held.indexOID
      }
    }
    partitions = partitions.mapValues { $0.sorted() }
  }
}
