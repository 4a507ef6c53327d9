import Binder
import Expressions
import Keys
import Schema
import Syntax
import Values

/// Turns the columns, expressions and kinds of `CREATE STATISTICS` into the definition of an object.
struct StatisticsBuilder {
  private static let subjectsMax = 8

  private let shape: TableDescriptor
  private let context: BindingContext
  private(set) var object: StatisticsObject
  /// Its table, and the functions and types of its expressions.
  private var needs: [TableID]
  /// Set where an expression has something that only PostgreSQL can compute.
  private(set) var refusal: SQLError?

  init(on table: TableDescriptor, _ context: BindingContext) {
    var shape = context.catalog.shape(of: table)
    shape.name = table.name
    shape.schema = table.schema
    self.shape = shape
    self.context = context
    object = StatisticsObject(on: table.id)
    needs = [table.id]
  }

  /// Binds the expressions of an object again, for the present types of the columns.
  init(rebinding old: StatisticsObject, on table: TableDescriptor, _ context: BindingContext) throws(SQLError) {
    var context = context
    context.isStored = true
    self.init(on: table, context)
    object.columns = old.columns
    object.kinds = old.kinds
    object.target = old.target
    do throws(SQLError) {
      for sql in old.expressions { try add(expression: try context.syntax(of: sql)) }
    } catch {
      // A place in that SQL is none in the statement.
      throw SQLError(error.state, error.message, hint: error.hint)
    }
  }

  func auxiliary(named name: String) -> Auxiliary { Auxiliary(name: name, .statistics(object), needs: needs) }

  mutating func add(_ syntax: StatisticsSyntax) throws(SQLError) {
    guard syntax.subjects.count <= Self.subjectsMax else {
      throw SQLError("54011", "cannot have more than \(Self.subjectsMax) columns in statistics")
    }
    for subject in syntax.subjects {
      if case .column(let names, _) = subject, names.count == 1 {
        try add(column: names[0])
        continue
      }
      try SystemColumns.requireNone(in: subject, over: shape)
      do throws(SQLError) { try add(expression: subject) } catch {
        guard error.state == .featureNotSupported else { throw error }
        return refusal = error
      }
    }
    if let name = syntax.kinds.first(where: { StatisticsObject.Kind(rawValue: $0) == nil }) {
      throw SQLError(.syntaxError, "unrecognized statistics kind \"\(name)\"")
    }
    if syntax.subjects.count > 1 {
      object.kinds = StatisticsObject.Kind.allCases.filter {
        syntax.kinds.isEmpty || syntax.kinds.contains($0.rawValue)
      }
    } else if object.expressions.isEmpty {
      throw SQLError("42P17", "extended statistics require at least 2 columns")
    } else if !syntax.kinds.isEmpty {
      throw SQLError(
        .featureNotSupported, "when building statistics on a single expression, statistics kinds may not be specified")
    }
    for (texts, what) in [(object.columns, "column name"), (object.expressions, "expression")]
    where Set(texts).count < texts.count {
      throw SQLError(.duplicateColumn, "duplicate \(what) in statistics definition")
    }
  }

  private mutating func add(column name: String) throws(SQLError) {
    try SystemColumns.requireNone(name, in: shape, at: nil)
    guard let column = shape.visibleColumns.first(where: { $0.name == name }) else {
      throw SQLError(.undefinedColumn, "column \"\(name)\" does not exist")
    }
    guard !column.type.kind.isIncomparable else {
      throw SQLError(
        .featureNotSupported,
        "column \"\(name)\" cannot be used in statistics because its type \(TypeCatalog.format(column.type)) has no default btree operator class"
      )
    }
    object.columns.append(name)
  }

  private mutating func add(expression syntax: ExpressionSyntax) throws(SQLError) {
    var binder = try ExpressionBinder(over: shape, clause: "statistics expressions", context)
    binder.storesRoutines = true
    let bound = try binder.bind(syntax)
    object.expressions.append(
      binder.storedText(of: syntax, boundAs: bound, by: Deparser(columns: shape.columns.map(\.name))))
    object.expressionColumns += bound.columnsUsed.sorted().map { shape.columns[$0].name }
    let used = binder.stored(bound).recordedFunctions + TypeNeeds(context.catalog).of(bound, in: shape)
    needs += Set(used).subtracting(needs).sorted()
  }
}

extension BindingContext {
  /// An expression of a statistics object over the present row of a table; nil where its value depends on more than the row.
  package func measurable(_ sql: String, over table: TableDescriptor) -> Expression? {
    var context = self
    context.isStored = true
    guard var binder = try? ExpressionBinder(over: table, clause: "statistics expressions", context),
      let bound = try? binder.bind(try context.syntax(of: sql)), binder.parameters.slots.isEmpty
    else { return nil }
    return bound.volatility == .immutable ? bound : nil
  }
}
