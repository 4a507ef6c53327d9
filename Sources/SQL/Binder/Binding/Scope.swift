import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// One named source of columns, as an entry of FROM. Columns stand in the input row from `offset` on.
package struct Scope: Sendable {
  package var name: String
  package var schema: String?
  /// The table's own name, where an alias hides it.
  var hiddenName: String?
  package var columns: [ScopeColumn]
  package var offset = 0
  /// Whether `name.column` finds its columns. Those of a join without an alias have no name of their own.
  package var isNamed = true
  /// Whether `column` alone finds them, and `*` has them. Behind `USING`, the join's columns stand in their place.
  var isOpen = true
  /// Whether an outer join may put NULLs in the place of its rows.
  var isOptional = false
  /// The position of a column that is NULL only in these rows.
  var witness: Int?
  /// Whether it is a function that yields single values. Its name then stands for the value, not for a row.
  var isScalar = false
  /// Where the text names it, if it is a table or view.
  var source: Int?
  /// In stored SQL: the positions of the columns that it had then, in their order; nil for one that was dropped since.
  var storedPositions: [Int?]?
  /// Of a table that a statement writes through a partition: the positions of the columns in that partition's own order.
  var partitionOrder: [Int]?
  /// Set where it stands for a table and its descendants.
  var parent: TableID?
  /// Of the scope that holds a function's arguments.
  var argumentCount: Int?

  package init(name: String, schema: String? = nil, hiddenName: String? = nil, columns: [ScopeColumn], offset: Int = 0)
  {
    self.name = name
    self.schema = schema
    self.hiddenName = hiddenName
    self.columns = columns
    self.offset = offset
  }

  package init(table: TableDescriptor, alias: String?, columnAliases: [String] = [], at location: Int?) throws(SQLError)
  {
    let columns = table.columns.enumerated().map { position, column in
      // No identifier is empty, so no statement can name a dropped column.
      ScopeColumn(
        name: column.isDropped ? "" : column.name, type: column.collatedType, isHidden: column.isHidden,
        tableOID: table.id.rawValue,
        attributeNumber: Int16(truncatingIfNeeded: position + 1))
    }
    self.init(
      name: alias ?? table.name, schema: alias == nil ? table.schema : nil,
      hiddenName: alias == nil ? nil : table.name, columns: columns)
    for position in columns.indices { self.columns[position].domain = table.columns[position].domain?.type }
    witness = table.isStored ? table.keyPositions.last : nil
    try rename(columnAliases, at: location)
  }

  /// The column at a position, over the input row.
  package func value(at position: Int) -> Expression {
    columns[position].value ?? .column(offset + position, columns[position].type)
  }

  package func position(of name: String) -> Int? {
    columns.firstIndex { $0.name == name && $0.name.utf8.elementsEqual(name.utf8) }
  }
}

/// The names in reach of an expression.
package struct Scopes: Sendable {
  package var list: [Scope] = []
  /// Those of the queries around this one, the nearest first.
  package var outer: [[Scope]] = []

  /// What a name stands for.
  enum Resolution {
    /// A column of this query's input, and what it is over the input row.
    case own(Expression, ScopeColumn)
    /// A column of a query around this one: the same for all rows of one run of this query.
    case outer(ScopeColumn)

    var column: ScopeColumn {
      switch self {
      case .own(_, let column), .outer(let column): column
      }
    }
  }

  package init(_ list: [Scope] = [], outer: [[Scope]] = []) {
    self.list = list
    self.outer = outer
  }

  private static let systemColumns = ["ctid", "xmax", "cmin", "cmax"]

  /// Finds a column, first among this query's own.
  func resolve(_ names: [String], at location: Int?) throws(SQLError) -> Resolution {
    guard let name = names.last, names.count <= 3 else {
      throw SQLError(.syntaxError, "improper qualified name (too many dotted names)", at: location)
    }
    let table = names.count > 1 ? names[names.count - 2] : nil
    let schema = names.count == 3 ? names[0] : nil
    if let (scope, position) = try Self.find(name, of: table, schema, in: list, at: location) {
      return .own(scope.value(at: position), scope.columns[position])
    }
    for level in outer {
      if let (scope, position) = try Self.find(name, of: table, schema, in: level, at: location) {
        return .outer(scope.columns[position])
      }
    }
    if table == nil {
      func isMeant(_ scope: Scope) -> Bool { scope.isScalar && scope.name == name }
      if let scope = list.first(where: isMeant) { return .own(scope.value(at: 0), scope.columns[0]) }
      if let scope = outer.joined().first(where: isMeant) { return .outer(scope.columns[0]) }
    }
    if Self.systemColumns.contains(name)
      || name == "xmin" && outer.reduce(list, +).contains(where: { $0.parent != nil }),
      outer.reduce(list, +).contains(where: { $0.columns.first?.tableOID ?? 0 != 0 })
    {
      throw SQLError.unsupported(
        "the system column \"\(name)\" here", hint: "Identify rows by their primary key.", at: location
      ).with(name == "ctid" ? .needsAddresses : nil)
    }
    if let table {
      // Says that there is no such table, if that is what is wrong.
      let scope = try self.scope(named: table, schema: schema, at: location)
      throw SQLError(
        .undefinedColumn, "column \(table).\(name) does not exist", hint: hint(for: name, in: [scope]), at: location)
    }
    throw SQLError(
      .undefinedColumn, "column \"\(name)\" does not exist", hint: hint(for: name, in: outer.reduce(list, +)),
      at: location)
  }

  /// What an expression is that is a column of this query's input and nothing else.
  package func column(of syntax: ExpressionSyntax) -> ScopeColumn? {
    switch syntax {
    case .column(let names, let at): (try? resolve(names, at: at))?.column
    case .starColumn(let scope, let position, _, _): list[scope].columns[position]
    default: nil
    }
  }

  /// The entry and the place of the column that a name stands for.
  /// - Returns: also whether a nearer entry has the same name, and so hides this one's. Nil for an ambiguous name.
  func locate(_ names: [String]) -> (scope: Scope, position: Int, isShadowed: Bool)? {
    let table = names.dropLast().last
    let schema = names.dropLast(2).last
    var nearer: [Scope] = []
    for level in [list] + outer {
      do throws(SQLError) {
        if let (scope, position) = try Self.find(names.last ?? "", of: table, schema, in: level, at: nil) {
          let qualifier = scope.origin(at: position).qualifier
          return (scope, position, table == nil && nearer.contains { $0.isNamed && $0.name == qualifier })
        }
      } catch { return nil }
      nearer += level
    }
    return nil
  }

  private static func find(
    _ name: String, of table: String?, _ schema: String?, in scopes: [Scope], at location: Int?
  ) throws(SQLError) -> (Scope, Int)? {
    var found: (Scope, Int)?
    for scope in scopes {
      if let table {
        guard scope.isNamed, scope.name == table, schema == nil || scope.schema == schema else { continue }
      } else {
        guard scope.isOpen else { continue }
      }
      let positions = scope.columns.indices.filter {
        scope.columns[$0].name == name && scope.columns[$0].name.utf8.elementsEqual(name.utf8)
      }
      guard let position = positions.first else { continue }
      if found != nil || positions.count > 1 {
        throw SQLError(.ambiguousColumn, "column reference \"\(name)\" is ambiguous", at: location)
      }
      found = (scope, position)
    }
    return found
  }

  package func scope(named name: String, schema: String?, at location: Int?) throws(SQLError) -> Scope {
    let all = outer.reduce(list, +)
    if let scope = all.first(where: { $0.isNamed && $0.name == name && (schema == nil || $0.schema == schema) }) {
      return scope
    }
    if let hidden = all.first(where: { $0.isNamed && $0.hiddenName == name }) {
      throw SQLError(
        .undefinedTable, "invalid reference to FROM-clause entry for table \"\(name)\"",
        hint: "Perhaps you meant to reference the table alias \"\(hidden.name)\".", at: location)
    }
    throw SQLError(.undefinedTable, "missing FROM-clause entry for table \"\(name)\"", at: location)
  }

  /// The one column whose name is nearest, if it is near enough.
  private func hint(for name: String, in scopes: [Scope]) -> String? {
    var best: (distance: Int, text: String, count: Int)?
    for scope in scopes {
      for column in scope.columns where !column.isHidden {
        let distance = EditDistance.between(name, column.name)
        guard distance <= min(3, name.utf8.count / 2) else { continue }
        let text = "\"\(scope.name).\(column.name)\""
        switch best {
        case .some(let known) where known.distance < distance: break
        case .some(let known) where known.distance == distance:
          best = (distance, "\(known.text) or the column \(text)", known.count + 1)
        default: best = (distance, text, 1)
        }
      }
    }
    guard let best, best.count <= 2 else { return nil }
    return "Perhaps you meant to reference the column \(best.text)."
  }
}

/// Levenshtein's distance, for "perhaps you meant".
enum EditDistance {
  static func between(_ a: String, _ b: String) -> Int {
    let (a, b) = (Array(a.unicodeScalars.prefix(64)), Array(b.unicodeScalars.prefix(64)))
    var row = Array(0...b.count)
    for (i, x) in a.enumerated() {
      var diagonal = row[0]
      row[0] = i + 1
      for (j, y) in b.enumerated() {
        let substituted = diagonal + (x == y ? 0 : 1)
        diagonal = row[j + 1]
        row[j + 1] = min(substituted, row[j] + 1, row[j + 1] + 1)
      }
    }
    return row[b.count]
  }
}
