import Coding
import Keys
import Values

extension TableDescriptor {
  /// Position of the column with this name, compared as bytes, hidden ones included.
  package func position(ofColumnNamed name: String) -> Int? {
    columns.firstIndex { $0.name.utf8.elementsEqual(name.utf8) }
  }

  package func column(named name: String) -> ColumnDescriptor? {
    position(ofColumnNamed: name).map { columns[$0] }
  }

  /// Position of the column with this id.
  package func position(ofColumn id: UInt16) -> Int? { columns.firstIndex { $0.id == id } }

  package func column(id: UInt16) -> ColumnDescriptor? { columns.first { $0.id == id } }

  /// The id of the next column: none is used twice, also not that of a column that was replaced.
  package var nextColumnID: UInt16 { (columns.map(\.id).max() ?? 0) + 1 }

  /// What `*` stands for.
  package var visibleColumns: [ColumnDescriptor] { columns.filter { !$0.isHidden } }

  package var types: [SQLType] { columns.map(\.type) }

  package var isHashSharded: Bool { primaryKey.hashColumnCount > 0 }

  /// Positions of the key columns, in key order.
  package var keyPositions: [Int] { primaryKey.positions }
}

extension ColumnDescriptor {
  /// Whether it is computed from the other columns of its row.
  package var isGenerated: Bool { if case .generated? = defaultValue { true } else { false } }
}

extension DefaultValue {
  package var isIdentity: Bool { if case .identity = self { true } else { false } }

  /// The sequence that it takes values of.
  package var sequence: TableID? {
    switch self {
    case .nextValue(let sequence), .identity(_, let sequence): sequence
    case .expression, .generated, .rowID: nil
    }
  }

  /// The same default with another sequence.
  package func taking(from sequence: TableID) -> DefaultValue {
    switch self {
    case .nextValue: .nextValue(of: sequence)
    case .identity(let always, _): .identity(always: always, sequence: sequence)
    case .expression, .generated, .rowID: self
    }
  }
}

extension TableDescriptor {
  /// What the default of a domain, or those of a function's parameters, may call.
  package var functionsOfDefaults: Set<TableID> {
    if case .expression(let value, _)? = domain?.defaultValue { return Set(value.recordedFunctions) }
    let texts = function?.parameters.compactMap(\.defaultValue) ?? []
    return Set(texts.flatMap(Renumbering.ids(in:))).subtracting([id])
  }

  /// `table t` or `table shop.t`, as messages name it.
  package var shownKind: String {
    let isPlain =
      schema.isEmpty || schema == TableDescriptor.publicSchema.name || TemporarySchema.processID(of: schema) != nil
    let name = isPlain || isOfNoSchema ? plainName : "\(schema).\(plainName)"
    return "\(kindName) \(isShared ? self.name : name)"
  }
}
