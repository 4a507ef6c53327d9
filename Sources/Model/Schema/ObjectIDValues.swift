import Coding
import Expressions
import Keys
import Values

/// Values of `regclass`, `regconfig` and their like in rows. In a copy they have to name the copies of their objects.
package struct ObjectIDValues {
  package let catalog: CatalogSnapshot

  package init(catalog: CatalogSnapshot) { self.catalog = catalog }

  /// The positions of the columns that may hold such values, also within arrays and composite values.
  package func positions(in relation: TableDescriptor) -> [Int] {
    relation.columns.indices.filter { mayBeIn(relation.columns[$0].type) }
  }

  /// Whether the rows of a table, or the entries of one of its indexes, can get new ids one by one. They cannot where something
  /// stored was computed from the old numbers: a partition, a term of an inverted index, or the result of a cast. Tables that a
  /// foreign key joins by such values get new ids together, or not at all.
  package func canRenumber(_ relation: TableDescriptor) -> Bool {
    var waiting = [relation.indexedTable.flatMap(catalog.anyTable) ?? relation]
    var met = Set(waiting.map(\.id))
    while let table = waiting.popLast() {
      guard derivesNothing(in: table) else { return false }
      for child in [table] + catalog.referencing(table.id) {
        for key in child.foreignKeys where child.id == table.id || key.referencedTable == table.id {
          guard let parent = catalog.anyTable(key.referencedTable) else { continue }
          let own = key.columns.map { mayBeIn(child.columns[$0].type) }
          guard own == key.referencedColumns.map({ mayBeIn(parent.columns[$0].type) }) else { return false }
          if own.contains(true) { waiting += [child, parent].filter { met.insert($0.id).inserted } }
        }
      }
    }
    return true
  }

  private func derivesNothing(in table: TableDescriptor) -> Bool {
    var stored: [Expression] = []
    for (position, column) in table.columns.enumerated() {
      guard case .generated(let value, _)? = column.defaultValue else { continue }
      if position == table.partitionPosition, value.columnsUsed.contains(where: { mayBeIn(table.columns[$0].type) }) {
        return false
      }
      stored.append(value)
    }
    for index in table.indexes {
      if index.isInverted, index.keys.contains(where: { mayBeIn($0.expression.type) }) { return false }
      stored += index.keys.map(\.expression) + (index.predicate.map { [$0.expression] } ?? [])
    }
    func named(_ operand: Expression) -> Expression? {
      if case .cast(let inner, let type, _) = operand, type.kind == .oid { return named(inner) }
      return mayBeIn(operand.type) ? operand : nil
    }
    while let node = stored.popLast() {
      // Two such values are compared as OIDs, and both get new ones.
      if case .call(let function, let operands, _) = node,
        ["oideq", "oidne"].contains(FunctionCatalog.function(function)?.name),
        case let both = operands.compactMap(named), both.count == 2
      {
        stored += both
        continue
      }
      if case .cast(let operand, let type, _) = node, mayBeIn(operand.type), !mayBeIn(type),
        !operand.columnsUsed.isEmpty
      {
        return false
      }
      stored += node.operands
    }
    return true
  }

  private func mayBeIn(_ type: SQLType) -> Bool {
    if (type.kind.element ?? type.kind).namesObject { return true }
    let fields = type.composite.flatMap { catalog.anyTable(TableID($0)) }?.visibleColumns ?? []
    return fields.contains { mayBeIn($0.type) }
  }

  package static func renumbered(_ value: Datum, of type: TypeKind, by renumbering: Renumbering) -> Datum {
    switch value {
    case .oid(let id) where type.namesObject: return .oid(renumbering.oid(id))
    case .array(let array):
      let elements = array.elements.map { renumbered($0, of: array.elementType, by: renumbering) }
      return .array(ArrayValue(elements, of: array.elementType, dimensions: array.dimensions))
    case .record(let record):
      let values = zip(record.values, record.fields).map { renumbered($0, of: $1.type.kind, by: renumbering) }
      return .record(RecordValue(values, fields: record.fields))
    default: return value
    }
  }
}
