import Binder
import CatalogChanges
import Expressions
import Keys
import Schema
import Syntax
import Values

/// `ALTER COLUMN … TYPE`. All such clauses of a statement are one change, with at most one pass over the rows.
extension Definer {
  func conversions(
    among alterations: [AlterationSyntax], of table: TableDescriptor
  ) async throws(SQLError) -> [ColumnConversion] {
    var conversions: [ColumnConversion] = []
    for case .setType(let name, let type, let collation, let using) in alterations {
      let position = try table.requirePosition(of: name)
      try catalog.withPartitionTriggers(table).requireNoTrigger(reading: position)
      var conversion: ColumnConversion
      do throws(SQLError) {
        conversion = try ColumnConversion(
          of: position, in: table, to: type, collation: collation, using: using, bindingContext())
      } catch { throw error.located(in: sourceText) }
      if conversions.contains(where: { $0.position == position && $0.type != table.columns[position].type }) {
        throw SQLError(.featureNotSupported, "cannot alter type of column \"\(name)\" twice")
      }
      if !conversion.value.callsRoutine { conversion.value = try await folded(conversion.value) }
      conversions = conversions.filter { $0.position != position } + [conversion]
    }
    return conversions
  }

  func convert(
    _ conversions: [ColumnConversion], of table: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    if table.primaryKey.hashesTags,
      conversions.contains(where: { $0.position == table.userKeyPositions[0] && $0.isFarReaching })
    {
      throw .unsupported("another type for a column whose tags are hashed")
    }
    if case .column(let position)? = table.regionalRule?.source,
      conversions.contains(where: { $0.position == position && $0.isFarReaching }),
      let placement = RowPlacement(of: table, in: changes.catalog)
    {
      // The rows stay in their regions while the column that places them gets its new values.
      let regional = RegionalDefiner(definer: self)
      try await regional.place(table.id, as: .writer(placement.tablespaces), changes)
      try await convert(conversions, of: try changes.table(table.id), changes)
      return try await regional.place(table.id, as: placement, changes)
    }
    let change = try TypeChange(conversions, of: table, bindingContext())
    for key in change.foreignKeys {
      try await requireNoPendingChecks(of: key.definition.name, in: try changes.table(key.table), changes)
      try await changes.change(.alterTable(key.table, .dropForeignKey(key.definition.name)))
    }
    for index in change.indexes {
      try await changes.change(.alterTable(table.id, .dropIndex(relation: index.descriptor.relation)))
    }
    if change.changesKey {
      try await copyRows(of: try changes.table(table.id), change, changes)
    } else {
      try await convertInPlace(try changes.table(table.id), change, changes)
    }
    for conversion in conversions { try await finish(conversion, of: table, changes) }
    for check in change.checks
    where check.isValidated && !change.changedValues.isDisjoint(with: check.expression.columnsUsed) {
      try await requireAll(table.id, check, changes)
    }
    for index in change.indexes { try await index.build(on: table.id, changes) }
    for key in change.foreignKeys {
      try await changes.change(.alterTable(key.table, .addForeignKey(key.definition)))
      guard key.wasValidated else { continue }
      if key.hasNewValues {
        try await validateForeignKey(key.definition.name, of: key.table, changes)
      } else {
        try await changes.change(.alterTable(key.table, .validateForeignKey(key.definition.name)))
      }
    }
  }

  /// Writes the new values into hidden columns, which then take the places of the old ones.
  private func convertInPlace(
    _ table: TableDescriptor, _ change: TypeChange, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let rewritten = change.conversions.filter(\.rewrites)
    var added: [ColumnDescriptor] = []
    for conversion in rewritten {
      var column = ColumnDescriptor(
        id: table.nextColumnID + UInt16(added.count), name: "........apus.new.\(added.count)........",
        type: conversion.type, isNotNull: false, defaultValue: nil, isHidden: true)
      column.domain = conversion.domain
      added.append(column)
    }
    if !added.isEmpty {
      try await changes.redefine(table.id) { [added] in $0.columns += added }
      try await fillColumns(
        of: table.id, rewritten.enumerated().map { Assignment(column: table.columns.count + $0, value: $1.value) },
        changes)
    }
    // First: the catalog drops a sequence whose column goes away.
    for (conversion, column) in zip(rewritten, added) {
      for sequence in changes.catalog.sequences(of: table.id) {
        guard var owner = sequence.sequenceOwner, owner.column == table.columns[conversion.position].id else {
          continue
        }
        owner.column = column.id
        try await changes.redefine(sequence.id) { [owner] in $0.kind = .sequence(owner: owner) }
      }
    }
    try await changes.redefine(table.id) { [added] table throws(SQLError) in
      table.columns.removeLast(added.count)
      for conversion in change.conversions { try conversion.applyToPartitions(of: &table, bindingContext()) }
      for (conversion, column) in zip(rewritten, added) { table.renumberColumn(at: conversion.position, to: column.id) }
      change.apply(to: &table)
    }
  }

  /// Copies the table to where the rows have the new types in their keys. It has no indexes meanwhile.
  private func copyRows(
    of table: TableDescriptor, _ change: TypeChange, _ changes: SchemaChanges
  ) async throws(SQLError) {
    // The copy has all rows in the table's own tablespace.
    if changes.catalog.partitions(of: table).contains(where: { $0.tablespace != table.tablespace }) {
      throw .unsupported(
        "another type for the primary key of a table with partitions in other tablespaces",
        hint: "Make a new table, and put the rows there.")
    }
    var retyped = table
    change.apply(to: &retyped)
    for position in change.conversions.map(\.position) where !table.keyPositions.contains(position) {
      // `finish` looks for NULL, and names the right table.
      retyped.columns[position].isNotNull = false
    }
    let sharding: NewTable.Sharding = table.keyLayout.colocation == nil ? .range(splits: []) : .like(table.id)
    let values = Dictionary(uniqueKeysWithValues: change.conversions.map { ($0.position, $0.value) })
    var rewrite = TableRewrite(
      changes: changes, evaluation: executor.evaluation, table: table, hidden: [],
      replacement: retyped.emptyCopy(in: table.tablespace, sharding, changes.catalog), isMove: true, converted: values)
    if values.values.contains(where: \.callsRoutine) { rewrite.conversion = maker(of: values, in: table, changes) }
    try await rewrite.run()
    try await changes.redefine(table.id) { change.apply(to: &$0) }
  }

  /// Checks the values of a converted column, and has its sequence and what partitions say of it follow it.
  /// - Parameter old: the table as it was before.
  private func finish(
    _ conversion: ColumnConversion, of old: TableDescriptor, _ changes: SchemaChanges
  ) async throws(SQLError) {
    let table = try changes.table(old.id)
    let column = table.columns[conversion.position]
    if column.isNotNull, !conversion.keepsValues {
      try await requireNoNulls(in: conversion.position, of: table.id, changes)
    }
    for rule in column.domain?.rules ?? [] { try await requireAll(table, conversion.position, keep: rule, changes) }
    if case .identity(_, let sequence)? = column.defaultValue {
      try await alterSequence(sequence, [], type: column.type.kind, changes)
    }
    try await changes.rebindStatisticsObjects(reading: column.name, of: table, bindingContext())
    let oldID = old.columns[conversion.position].id
    for object in changes.catalog.partitions(of: table) {
      if column.id != oldID, object.access.columns[oldID] != nil || object.comments[.column(oldID)] != nil {
        try await changes.redefine(object.id) { $0.moveGrantsAndComment(ofColumn: oldID, to: column.id) }
      }
      guard let own = object.partition?.ownDefaults.first(where: { $0.column == oldID }) else { continue }
      let value = try conversion.converted(own.value, bindingContext())
      try await changes.redefine(object.id) { object in
        object.partition?.ownDefaults.removeAll { $0.column == oldID }
        object.partition?.setDefault(value, of: column)
      }
    }
  }
}
