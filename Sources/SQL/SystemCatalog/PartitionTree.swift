import Binder
import Expressions
import Keys
import Schema
import Values

/// How the tables, indexes and constraints of a tree of partitions belong to each other.
extension CatalogSnapshot {
  package func parent(of object: TableDescriptor) -> TableDescriptor? {
    object.partition.flatMap { tables[$0.parent ?? $0.table] }
  }

  /// The partitions right below a table or a partition.
  package func children(of object: TableDescriptor) -> [TableDescriptor] {
    object.partition == nil
      ? partitions(below: object).filter { $0.partition?.parent == nil } : partitions(within: object)
  }

  /// What the table or partition above has of the same index or constraint.
  private func oids(above part: PartitionPart, of object: TableDescriptor) -> (index: UInt32?, constraint: UInt32?) {
    guard part.state == .attached, let parent = parent(of: object) else { return (nil, nil) }
    guard parent.partition != nil else {
      let index = parent.index(named: part.source)?.relation.rawValue ?? parent.partIDs[.primaryKeyIndex]
      return (index, parent.partIDs[.constraint(part.source)])
    }
    let held = parts(ofPartition: parent).first { $0.part.hasSource(of: part) }
    return (held?.indexOID, held?.part.role == .index ? nil : held?.constraintOID)
  }

  func placed(_ index: ListedIndex, of object: TableDescriptor) -> ListedIndex {
    var index = index
    let part = parts(ofPartition: object).first { $0.part.role.isIndex && $0.indexOID == index.oid }?.part
    let source = part?.source ?? index.name
    index.isPartitioned = object.isDivided
    index.coversPartitions = partitions(below: object).allSatisfy { below in
      parts(ofPartition: below).contains {
        $0.part.role.isIndex && $0.part.source == source && $0.part.state == .attached
      }
    }
    guard let part else { return index }
    (index.parent, index.comment) = (oids(above: part, of: object).index, part.indexComment)
    // Its entries lie where the rows do.
    index.tablespace = object.tablespace
    return index
  }

  func placed(_ constraint: ListedConstraint, of object: TableDescriptor) -> ListedConstraint {
    var constraint = constraint
    let held = parts(ofPartition: object).first { $0.constraintOID == constraint.oid }
    constraint.parent = held.flatMap { oids(above: $0.part, of: object).constraint }
    return constraint
  }
}

extension CatalogNames {
  /// The functions about partitions (PostgreSQL manual, 9.27.7); nil for any other. Rows follow each other in one array.
  func partitionFunction(_ function: String, of oid: UInt32) -> Datum? {
    switch function {
    case "pg_partition_root": return ancestors(of: oid).last.map { .oid($0) } ?? .null
    case "pg_partition_ancestors": return .array(ArrayValue(ancestors(of: oid).map { .oid($0) }, of: .oid))
    case "pg_partition_tree":
      var (values, level, members): ([Datum], Int32, [UInt32]) = ([], 0, ancestors(of: oid).isEmpty ? [] : [oid])
      while !members.isEmpty {
        for member in members {
          let isDivided = listedIndex(member)?.isPartitioned ?? catalog.tables[TableID(member)]?.isDivided ?? false
          values += [.oid(member), parent(of: member).map { Datum.oid($0) } ?? .null, .bool(!isDivided), .int4(level)]
        }
        (members, level) = (members.flatMap(children), level + 1)
      }
      return .array(ArrayValue(values, of: .oid))
    case "pg_get_partition_constraintdef":
      return catalog.tables[TableID(oid)].flatMap(shownCondition).map { .text(naming($0)) } ?? .null
    default: return nil
    }
  }

  private func parent(of oid: UInt32) -> UInt32? {
    if let index = listedIndex(oid) { return index.parent }
    return catalog.tables[TableID(oid)].flatMap { catalog.parent(of: $0) }?.id.rawValue
  }

  private func children(of oid: UInt32) -> [UInt32] {
    let index = listedIndex(oid)
    let below = catalog.tables[index?.table.id ?? TableID(oid)].map { catalog.children(of: $0) } ?? []
    if index == nil { return below.map(\.id.rawValue) }
    return below.flatMap { catalog.listedIndexes(of: $0) }.filter { $0.parent == oid }.map(\.oid)
  }

  /// Itself first; none for a relation that is in no tree of partitions.
  private func ancestors(of oid: UInt32) -> [UInt32] {
    if let parent = parent(of: oid) { return [oid] + ancestors(of: parent) }
    return listedIndex(oid)?.isPartitioned ?? catalog.tables[TableID(oid)]?.isDivided ?? false ? [oid] : []
  }

  /// What is true of just the rows of a partition.
  private func shownCondition(of object: TableDescriptor) -> String? {
    guard let partition = object.partition, let parent = catalog.parent(of: object),
      let table = catalog.tables[partition.table], let key = parent.partition?.partitioning ?? parent.partitioning
    else { return nil }
    let deparser = Deparser(columns: table.columns.map(\.name))
    let others = catalog.children(of: parent).compactMap(\.partition?.condition)
    var own: String?
    if case .hash(let modulus, let remainder) = partition.bound {
      let names = table.keys(of: key).map(\.sql).joined(separator: ", ")
      own = "satisfies_hash_partition('\(parent.id.rawValue)'::oid, \(modulus), \(remainder), \(names))"
    } else if let condition = partition.condition {
      own = deparser.text(condition)
    } else if !others.isEmpty {
      own = deparser.text(.not(.isBool(others.count == 1 ? others[0] : .or(others), expected: true)))
    }
    guard let above = shownCondition(of: parent) else { return own }
    return own.map { "(\(above) AND \($0))" } ?? above
  }
}
