import Schema
import Values

package struct SelectSyntax: Sendable {
  package var items: [TargetSyntax] = []
  package var from: [FromSyntax] = []
  package var filter: ExpressionSyntax?
  package var groupBy: [ExpressionSyntax] = []
  /// `GROUPING SETS` and their kin: for each set the places of its expressions in `groupBy`.
  package var groupingSets: [[Int]]?
  /// Each of these sets once.
  package var isGroupDistinct = false
  package var having: ExpressionSyntax?
  package var orderBy: [SortSyntax] = []
  package var limit: ExpressionSyntax?
  package var offset: ExpressionSyntax?
  /// `FETCH … WITH TIES`.
  package var hasTies = false
  package var isDistinct = false
  /// `DISTINCT ON (…)`.
  package var distinctOn: [ExpressionSyntax] = []
  package var locking: [LockingSyntax] = []
  /// Rows of `VALUES`, instead of items.
  package var values: [[ExpressionSyntax]] = []
  /// `UNION` and its kin, instead of items.
  package var setOperation: SetOperationSyntax?
  package var with: WithSyntax?
  /// `WINDOW w AS (…)`.
  package var windows: [(name: String, WindowSyntax)] = []
  /// The first of its clauses that is not supported, as `UNION`.
  package var unsupportedClause: String?
  package var unsupportedLocation: Int?
  /// The call with a column definition list that this query stands for (`JSONRecords`).
  package var records: (call: FunctionCallSyntax, columns: [JSONRecords.Column])?
  /// The `JSON_TABLE` that this query stands for.
  package var jsonTable: JSONTableSyntax?

  package init(
    items: [TargetSyntax] = [], from: [FromSyntax] = [], filter: ExpressionSyntax? = nil,
    groupBy: [ExpressionSyntax] = [], groupingSets: [[Int]]? = nil, isGroupDistinct: Bool = false,
    having: ExpressionSyntax? = nil, orderBy: [SortSyntax] = [], limit: ExpressionSyntax? = nil,
    offset: ExpressionSyntax? = nil, hasTies: Bool = false, isDistinct: Bool = false,
    distinctOn: [ExpressionSyntax] = [], locking: [LockingSyntax] = [], values: [[ExpressionSyntax]] = [],
    setOperation: SetOperationSyntax? = nil, with: WithSyntax? = nil, windows: [(name: String, WindowSyntax)] = [],
    unsupportedClause: String? = nil, unsupportedLocation: Int? = nil
  ) {
    self.items = items
    self.from = from
    self.filter = filter
    self.groupBy = groupBy
    self.groupingSets = groupingSets
    self.isGroupDistinct = isGroupDistinct
    self.having = having
    self.orderBy = orderBy
    self.limit = limit
    self.offset = offset
    self.hasTies = hasTies
    self.isDistinct = isDistinct
    self.distinctOn = distinctOn
    self.locking = locking
    self.values = values
    self.setOperation = setOperation
    self.with = with
    self.windows = windows
    self.unsupportedClause = unsupportedClause
    self.unsupportedLocation = unsupportedLocation
  }
}

extension SelectSyntax {
  /// How many columns it has, where its list alone says so.
  package var columnCount: Int? {
    let hasStar = items.contains(where: \.value.isStar)
    return items.isEmpty || hasStar ? nil : items.count
  }
}

/// An item of a select list, a RETURNING list or a SET list.
package struct TargetSyntax: Sendable {
  /// The alias, or the column that is set.
  package var name: String?
  package var value: ExpressionSyntax
  package var location: Int?
  /// What is set of the column, as `a[1]` and `j['x']` say it; none for all of it.
  package var subscripts: [SubscriptSyntax] = []
  /// From the first field on, as in `SET a.b[1].c = …`.
  package var steps: [TargetStep] = []

  package init(
    name: String? = nil, value: ExpressionSyntax, location: Int? = nil, subscripts: [SubscriptSyntax] = []
  ) {
    self.name = name
    self.value = value
    self.location = location
    self.subscripts = subscripts
  }
}

/// `a UNION b UNION c`: queries that are put together by one operation, from left to right.
package struct SetOperationSyntax: Sendable {
  package enum Kind: Sendable { case union, intersect, except }
  package var kind: Kind
  package var isAll: Bool
  /// At least two.
  package var branches: [SelectSyntax]
}

/// `WITH a AS (…), b AS (…)`.
package struct WithSyntax: Sendable {
  package var isRecursive: Bool
  package var tables: [CommonTableSyntax]
  package var location: Int?
}

package struct CommonTableSyntax: Sendable {
  package var name: String
  package var columnAliases: [String]
  /// Nil for one that changes data.
  package var query: SelectSyntax?
  /// INSERT, UPDATE or DELETE.
  package var change: StatementSyntax?
  /// `AS [NOT] MATERIALIZED`; nil where it is not said.
  package var isMaterialized: Bool?
  package var location: Int?
}

/// `a LEFT JOIN b USING (c)`.
package struct JoinSyntax: Sendable {
  package enum Kind: Sendable { case inner, left, right, full }
  package var kind: Kind
  package var isNatural: Bool
  package var using: [String]
  /// `USING (c) AS u`.
  package var usingAlias: String?
  package var condition: ExpressionSyntax?
  package var left: FromSyntax
  package var right: FromSyntax
  package var alias: String?
  package var columnAliases: [String]
  package var location: Int?
  /// Tells it from the other joins of its text: the parser gives a join no location.
  package var number: Int
}

extension JoinSyntax {
  package init(crossing left: FromSyntax, with right: FromSyntax) {
    self.init(kind: .inner, isNatural: false, using: [], left: left, right: right, columnAliases: [], number: -1)
  }
}

package indirect enum FromSyntax: Sendable {
  case relation(RelationSyntax)
  /// Functions side by side: one, or those of ROWS FROM.
  case functions([ExpressionSyntax], hasOrdinality: Bool, alias: String?, columnAliases: [String])
  case subquery(SelectSyntax, alias: String?, columnAliases: [String], isLateral: Bool)
  case join(JoinSyntax)
  case unsupported(String, at: Int?)
}

/// What `RETURNING WITH (…)` calls a row before and after its change. They are `old` and `new` where it says nothing.
package struct RowVersionNames: Sendable {
  package var old: String?
  package var new: String?
}

package struct InsertSyntax: Sendable {
  package var relation: RelationSyntax
  package var columns: [TargetSyntax]
  /// Nil for DEFAULT VALUES.
  package var source: SelectSyntax?
  package var onConflict: OnConflictSyntax?
  package var returning: [TargetSyntax]
  package var versionNames = RowVersionNames()
  package var with: WithSyntax?
  package var overriding: Overriding = .none

  package init(
    relation: RelationSyntax, columns: [TargetSyntax], source: SelectSyntax? = nil, onConflict: OnConflictSyntax? = nil,
    returning: [TargetSyntax], with: WithSyntax? = nil, overriding: Overriding = .none
  ) {
    self.relation = relation
    self.columns = columns
    self.source = source
    self.onConflict = onConflict
    self.returning = returning
    self.with = with
    self.overriding = overriding
  }
  package enum Overriding: Sendable { case none, user, system }
}

package struct OnConflictSyntax: Sendable {
  /// The columns and expressions in brackets, and the condition behind them; nil where none are given.
  package var elements: [ExpressionSyntax]?
  package var predicate: ExpressionSyntax?
  package var constraint: String?
  /// Nil: DO NOTHING.
  package var assignments: [TargetSyntax]?
  package var filter: ExpressionSyntax?
  package var location: Int?
}

package struct UpdateSyntax: Sendable {
  package var relation: RelationSyntax
  package var assignments: [TargetSyntax]
  /// What it reads besides the table.
  package var from: [FromSyntax] = []
  package var filter: ExpressionSyntax?
  package var returning: [TargetSyntax]
  package var versionNames = RowVersionNames()
  package var with: WithSyntax?
}

package struct DeleteSyntax: Sendable {
  package var relation: RelationSyntax
  /// What it reads besides the table.
  package var using: [FromSyntax] = []
  package var filter: ExpressionSyntax?
  package var returning: [TargetSyntax]
  package var versionNames = RowVersionNames()
  package var with: WithSyntax?
}

extension SelectSyntax {
  /// Whether it has a select list and nothing else.
  package var isItemsAlone: Bool {
    from.isEmpty && filter == nil && groupBy.isEmpty && having == nil && orderBy.isEmpty && limit == nil
      && offset == nil
      && locking.isEmpty && setOperation == nil && windows.isEmpty && unsupportedClause == nil
  }
}
