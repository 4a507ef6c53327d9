import Values

extension TableDescriptor {
  /// The number of the partition that a row or an index entry belongs to.
  package func partitionNumber(of row: Row) -> Int16? {
    guard let position = primaryKey.columns.first?.column, row.indices.contains(position),
      columns[position].isHidden, columns[position].name == Partitioning.columnName,
      case .int2(let number) = row[position]
    else { return nil }
    return number
  }
}

extension CatalogSnapshot {
  /// An error about a row of a partition, with the names of that partition and of its constraint in place of the table's.
  /// - Parameter schema: the error's, as this snapshot calls it.
  package func namingPartition(in error: SQLError, schema: String) -> SQLError {
    guard let number = error.partition, let name = error.table, let table = relation(schema: schema, name: name),
      let object = partitions(of: table).first(where: { $0.partition?.number == number }), !object.isRegion
    else { return error }
    var named = error
    (named.schema, named.table, named.partition) = (object.schema, object.name, nil)
    for noun in ["relation", "table"] {
      named.message.replaceLast("\(noun) \"\(name)\"", with: "\(noun) \"\(object.name)\"")
    }
    named.detail?.replaceLast("referenced from table \"\(name)\"", with: "referenced from table \"\(object.name)\"")
    let held = parts(ofPartition: object).first {
      $0.part.source == error.constraint && $0.part.role.isIndex == (error.state == .uniqueViolation)
    }
    if let part = held?.part {
      named.constraint = part.name
      named.message.replaceLast("constraint \"\(part.source)\"", with: "constraint \"\(part.name)\"")
    }
    return named
  }
}

extension String {
  fileprivate mutating func replaceLast(_ text: String, with other: String) {
    if let range = ranges(of: text).last { replaceSubrange(range, with: other) }
  }
}
