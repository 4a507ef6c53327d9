import Coding
import Expressions
import Keys
import Schema
import Values

/// The keys of a referenced table that a statement took away, as far as a foreign key may refer to them.
package struct GoneKeys {
  package struct Key {
    /// As the referring columns hold it.
    package var old: [Datum]
    /// What the row has instead, assigned to the referring columns; nil where the row is gone.
    package var new: [Expression]?
    /// The numbers of the partitions that can have referring rows, where the values do not tell them.
    package var partitions: Set<Int16>?

    package init(old: [Datum], new: [Expression]?) {
      self.old = old
      self.new = new
    }
  }
  package private(set) var deleted: [Key] = []
  package private(set) var updated: [Key] = []

  /// - Parameter scattered: set where the referring rows lie with the referenced ones, or else in these partitions.
  package init(
    _ changes: [RowChange], of key: ForeignKey, from table: TableDescriptor, in child: TableDescriptor,
    scattered: Set<Int16>? = nil
  ) {
    var known: Set<[UInt8]> = []
    func values(_ row: Row) -> [Datum]? {
      var values: [Datum] = []
      for (referenced, column) in zip(key.referencedColumns, key.columns) {
        // What the referring column cannot hold, it does not refer to.
        guard !row[referenced].isNull,
          let value = row[referenced].converted(
            from: table.columns[referenced].type, toKeyOf: child.columns[column].type)
        else { return nil }
        values.append(value)
      }
      return values
    }
    for var change in changes {
      // A row that leaves the referenced partition is deleted there, and one that enters it is inserted.
      if let old = change.old, !key.mayRefer(to: old, of: table) { change.old = nil }
      if let new = change.new, !key.mayRefer(to: new, of: table) { change.new = nil }
      guard let old = change.old, let oldValues = values(old) else { continue }
      if let new = change.new, old.isEqual(to: new, at: key.referencedColumns) {
        // An action also follows another form of an equal value: 0 for -0, or 1.00 for 1.0.
        let forms = [old, new].map { row in Self.encoded(key.referencedColumns.map { row[$0] }) }
        if key.onUpdate == .noAction || forms[0] == forms[1] { continue }
      }
      guard known.insert(Self.encoded(oldValues)).inserted else { continue }
      var gone = Key(old: oldValues, new: nil)
      if let scattered, let number = table.partitionNumber(of: old) { gone.partitions = scattered.union([number]) }
      guard let new = change.new else {
        deleted.append(gone)
        continue
      }
      gone.new = zip(key.referencedColumns, key.columns).map { referenced, column -> Expression in
        let (value, type) = (
          Expression.constant(new[referenced], table.columns[referenced].type), child.columns[column].type
        )
        return value.type == type ? value : .cast(value, to: type, isExplicit: false)
      }
      updated.append(gone)
    }
  }

  private static func encoded(_ values: [Datum]) -> [UInt8] {
    var writer = ByteWriter()
    for value in values { writer.write(value) }
    return writer.bytes
  }
}

/// The rows of a table that refer to some keys by one of its foreign keys, and how to get to them.
package struct ReferencingRows {
  package enum Path {
    case ranges([KeyRange])
    /// A read that yields their primary keys.
    case index(TableRead, of: TableDescriptor)
  }
  private let child: TableDescriptor
  private let key: ForeignKey
  private let keys: [GoneKeys.Key]
  private let comparedTypes: [Int: TypeKind]
  /// For each key, the partitions whose rows can refer to it; nil where the foreign key's columns exclude none.
  private let partitions: [Set<Int16>]?
  /// What the rows have to meet beyond their keys.
  package var filter: Expression?

  package init(_ child: TableDescriptor, _ key: ForeignKey, _ keys: [GoneKeys.Key], in catalog: CatalogSnapshot) {
    let compared = key.comparedTypes(of: child, in: catalog)
    comparedTypes = compared
    self.child = child
    self.key = key
    self.keys = keys
    if case let known = keys.compactMap(\.partitions), !known.isEmpty, known.count == keys.count {
      let live = catalog.partitions(of: child).compactMap(\.partition?.number)
      partitions = known.map { $0.intersection(live) }
      return
    }
    let places = key.columns.indices.filter { compared[key.columns[$0]] != .char }
    let finder = PartitionFinder(of: catalog.tables[child.id] ?? child, by: places.map { key.columns[$0] }, in: catalog)
    partitions = finder.map { finder in
      keys.map { gone in
        finder.numbers(for: places.map { gone.old[$0] }).filter { key.scope?.numbers.contains($0) ?? true }
      }
    }
  }

  /// The keys of the partitions that can have such rows; nil where the foreign key's columns exclude none.
  /// - Parameter relation: the referring table, or one of its indexes.
  package func partitionRanges(of relation: TableDescriptor) -> [KeyRange]? {
    partitions.map { all in
      Set(all.joined()).map {
        (try? relation.keyRange(prefix: [.int2($0)], lower: nil, upper: nil)) ?? relation.wholeRange
      }
      .merged
    }
  }

  /// Whether the entries of `Path.index` may be of other rows, too: the index may lack columns of the key, or tell blanks apart.
  package var mayFindOthers: Bool { key.columns.count > 1 || !comparedTypes.isEmpty }

  /// What a search reads that has no index.
  package var scannedRanges: [KeyRange] { partitionRanges(of: child) ?? [child.range(of: key.scope)] }

  /// What holds for just these rows.
  package var condition: Expression {
    if key.scope == nil, filter == nil { return hasKey }
    return .and([key.scope?.condition(on: child), hasKey, filter].compactMap(\.self))
  }

  private var hasKey: Expression {
    let lists = key.columns.enumerated().map { place, position in
      Expression.inList(column(position), keys.map { constant($0.old[place], position) })
    }
    if lists.count == 1 { return lists[0] }
    // Each list is one look-up, and spares most other rows the comparison with each key.
    return .and(keys.count == 1 ? lists : lists + [.or(keys.map { condition(of: $0) })])
  }

  /// What holds for the rows that refer to one key.
  package func condition(of gone: GoneKeys.Key) -> Expression {
    let parts = zip(key.columns, gone.old).map { position, value in
      Expression.inList(column(position), [constant(value, position)])
    }
    return parts.count == 1 ? parts[0] : .and(parts)
  }

  private func column(_ position: Int) -> Expression {
    let column = Expression.column(position, child.columns[position].type)
    guard let kind = comparedTypes[position] else { return column }
    // The cast from `char` to `text` drops the blanks.
    return .cast(
      kind == .char ? .cast(column, to: SQLType(.char), isExplicit: false) : column, to: .text, isExplicit: false)
  }

  private func constant(_ value: Datum, _ position: Int) -> Expression {
    .constant(comparedTypes[position].map(value.groupable) ?? value, column(position).type)
  }

  package func path(in catalog: CatalogSnapshot) throws(SQLError) -> Path {
    let own = covered(child.userKeyPositions.map { Optional($0) }, of: child)
    var best: (index: IndexDescriptor, relation: TableDescriptor, columns: [Int])?
    for index in child.indexes where index.state.isReadable && !index.isInverted && hasAllRows(index) {
      // No condition is tested on the entries.
      guard !comparedTypes.values.contains(.text), let relation = catalog.tables[index.relation] else { continue }
      let columns = covered(index.userKeys(of: child).map(\.column), of: relation)
      guard columns.count >= max(1, relation.primaryKey.hashColumnCount) else { continue }
      if columns.count > best?.columns.count ?? 0 { best = (index, relation, columns) }
    }
    if own.count >= max(1, child.primaryKey.hashColumnCount), own.count >= best?.columns.count ?? 0 {
      return .ranges(try ranges(of: child, own, in: catalog))
    }
    guard let best else { return .ranges(scannedRanges) }
    let layout = best.index.layout(of: child)
    let projection = layout.primaryKeyPositions.map { Expression.column($0, layout.columns[$0].type) }
    return .index(
      TableRead(
        table: best.relation.id, schemaVersion: best.relation.version,
        selection: .ranges(try ranges(of: best.relation, best.columns, in: catalog)),
        pipeline: RowPipeline(filter: nil, output: .rows(projection: projection, limit: nil)), isOrdered: false),
      of: child)
  }

  /// The keys that a search for such rows can read: those of their partitions, or of their tenants.
  /// - Parameter relation: the referring table, or one of its indexes.
  package func scope(in relation: TableDescriptor, _ catalog: CatalogSnapshot) -> [KeyRange] {
    if let ranges = partitionRanges(of: relation) { return ranges }
    let count = relation.primaryKey.hashColumnCount
    let columns = child.index(relation: relation.id)?.keys.map(\.column) ?? child.keyPositions.map { Optional($0) }
    let places = covered(Array(columns.prefix(count)), of: relation)
    guard count > 0, places.count == count, child.partitioning == nil, !comparedTypes.values.contains(.text),
      let tenants = try? ranges(of: relation, places, in: catalog)
    else { return relation.allKeys.asRanges }
    return tenants
  }

  /// Whether each row that has to keep the foreign key has an entry.
  private func hasAllRows(_ index: IndexDescriptor) -> Bool {
    guard let scope = child.scope(of: index) else { return index.predicate == nil }
    return child.ownPredicate(of: index) == nil && key.scope?.numbers.allSatisfy(scope.numbers.contains) ?? false
  }

  /// How many of some leading key columns the foreign key gives values for: for each, its place in the foreign key.
  private func covered(_ columns: [Int?], of relation: TableDescriptor) -> [Int] {
    var places: [Int] = []
    for column in columns {
      guard let column, let place = key.columns.firstIndex(of: column) else { break }
      if comparedTypes[column] == .char {
        // In the order of bytes, a text and its forms with blanks at the end lie in one range.
        let position = places.count + (child.partitioning == nil ? 0 : 1)
        guard places.count >= relation.primaryKey.hashColumnCount else { break }
        let kind = relation.columns[relation.keyPositions[position]].type.kind
        return kind.order == nil && !kind.equatesOtherBytes ? places + [place] : places
      }
      places.append(place)
    }
    return places
  }

  private func ranges(
    of relation: TableDescriptor, _ places: [Int], in catalog: CatalogSnapshot
  ) throws(SQLError) -> [KeyRange] {
    let all = Set(catalog.partitions(of: child).compactMap(\.partition?.number))
      .filter { key.scope?.numbers.contains($0) ?? true }
    let endsPadded = places.last.map { comparedTypes[key.columns[$0]] == .char } ?? false
    var ranges: [KeyRange] = []
    for (place, gone) in keys.enumerated() {
      let numbers = partitions?[place] ?? all
      for lead in child.partitioning == nil ? [[]] : numbers.map({ [Datum.int2($0)] }) {
        let prefix = lead + places.map { gone.old[$0] }
        guard endsPadded, case .text(let text)? = prefix.last?.groupable(as: .char) else {
          ranges.append(try relation.keyRange(prefix: prefix, lower: nil, upper: nil))
          continue
        }
        // "!" is the character after the blank.
        ranges.append(
          try relation.keyRange(
            prefix: prefix.dropLast(), lower: KeyBound(.text(text), isInclusive: true),
            upper: KeyBound(.text(text + "!"), isInclusive: false)))
      }
    }
    if endsPadded { return ranges.merged }
    ranges.sort { KeyRange.isLess($0.lower, $1.lower) }
    var unique: [KeyRange] = []
    for range in ranges where range != unique.last { unique.append(range) }
    return unique
  }
}

extension ForeignKey {
  /// By their positions, the referring columns that the key compares as another type than their own. It compares `citext` with other
  /// texts by the bytes, and any text with `char(n)` without the blanks at its end.
  package func comparedTypes(of child: TableDescriptor, in catalog: CatalogSnapshot) -> [Int: TypeKind] {
    guard let parent = catalog.tables[referencedTable] else { return [:] }
    var types: [Int: TypeKind] = [:]
    for (position, referenced) in zip(columns, referencedColumns) {
      let own = child.columns[position].type.kind
      let other = parent.columns[referenced].type.kind
      if own != other, other == .char || own == .citext { types[position] = other == .char ? .char : .text }
    }
    return types
  }
}

extension Row {
  package func isEqual(to other: Row, at positions: [Int]) -> Bool {
    positions.allSatisfy { Datum.compare(self[$0], other[$0]) == 0 }
  }
}
