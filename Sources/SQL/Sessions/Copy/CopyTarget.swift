import Binder
import Expressions
import Plan
import Schema
import Syntax
import Values

/// What `COPY FROM` makes of the fields of its input.
struct CopyTarget {
  let table: TableDescriptor
  /// The columns that the fields go to.
  let positions: [Int]
  /// One for each column, over the fields.
  let sources: [ColumnSource]
  let filter: Expression?

  init(_ copy: CopySyntax, _ named: RelationSyntax, _ context: BindingContext) throws(SQLError) {
    let binder = StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
    var relation = named
    let partition = context.replacePartition(&relation)
    let view = context.object(relation).flatMap { $0.isWrittenByTrigger(.insert) ? $0 : nil }
    var target = if let view { view } else { try binder.table(relation).written(as: partition) }
    if let partition { target.requireRows(of: partition, context.numbers(of: partition)) }
    let table = target
    let all = table.visiblePositions(in: partition).filter { !table.columns[$0].isGenerated }
    let positions = copy.columns.isEmpty ? all : try table.positions(copying: copy.columns)
    (self.table, self.positions) = (table, positions)
    sources = table.columns.enumerated().map { position, column in
      positions.firstIndex(of: position).map { .value(.column($0, column.type)) } ?? ColumnSource(defaultOf: column)
    }
    guard let condition = copy.filter else {
      filter = nil
      return
    }
    var conditionBinder = binder.binder(
      Scopes([try Scope(table: table, alias: relation.alias, at: relation.location)]), clause: "WHERE")
    let bound = try conditionBinder.bindCondition(condition)
    for position in bound.columnsUsed.sorted() where table.columns.indices.contains(position) {
      let column = table.columns[position]
      guard column.isGenerated, !column.isHidden else { continue }
      throw SQLError(
        .invalidColumnReference, "generated columns are not supported in COPY FROM WHERE conditions",
        detail: "Column \"\(column.name)\" is a generated column.")
    }
    filter = bound
  }

  /// The sources of a row in which some fields ask for their defaults.
  /// - Throws: 22P04 for a column that has none.
  func sources(defaulting places: [Int]) throws(SQLError) -> [ColumnSource] {
    var own = sources
    for place in places {
      let column = table.columns[positions[place]]
      guard column.insertedDefault != nil else {
        throw SQLError(
          .badCopyFileFormat, "unexpected default marker in COPY data",
          detail: "Column \"\(column.name)\" has no default value.")
      }
      own[positions[place]] = ColumnSource(defaultOf: column)
    }
    return own
  }
}
