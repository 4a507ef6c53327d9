import Plan
import Values

extension VirtualTables {
  package static let standard: VirtualTables = {
    let relations =
      RelationCatalog.all + ConstraintCatalog.all + ProgramCatalog.all + ServerCatalog.all
      + PartitionCatalog.all + OwnCatalog.all + RoleCatalog.all + PolicyCatalog.all
    let activity = [
      ActivityView.activity, WaitViews.locks, WaitViews.transactions, HistoryHoldView.holds,
      StatisticsView.columns, StatisticsCatalog.objects, StatementsView.statements, ProgressViews.indexes,
      ProgressViews.copies,
    ]
    return VirtualTables(
      relations + SearchCatalog.all + EmptyCatalog.all + ActivityStatistics.all + activity + InformationSchema.all
        + ClusterViews.all + NodeViews.all + TableViews.all + WorkViews.all
        + TablespaceViews.all + ReplicationCatalog.all + SubscriptionCatalog.all)
  }()
}

extension VirtualTable {
  /// What the rows of a relation follow from, and so how long they stay as they are.
  enum Source {
    case program, catalog
    /// The search path, the settings, or what other nodes say.
    case moment
  }

  /// Those that are NOT NULL in PostgreSQL.
  func requiredColumns(in dialect: Dialect) -> Set<String> {
    Set((SystemRelation.named(name, in: schema, of: dialect)?.columns ?? []).filter { !$0.standard.isNull }.map(\.name))
  }

  /// A relation of PostgreSQL's, with all columns that it has there.
  /// - Parameters:
  ///   - filled: the columns that `rows` yields, in its order; all others have their standard value.
  ///   - keys: the columns that lead to the objects that rows are about, where `rows` goes by `Input.choice`.
  init(
    _ name: String, in schema: String = "pg_catalog", from source: Source = .catalog, keys: [String: RowKey] = [:],
    _ filled: [String] = [],
    rows: @escaping @Sendable (VirtualTables.Input) -> [Row] = { _ in [] }
  ) {
    guard let relation = SystemRelation.named(name, in: schema) else {
      preconditionFailure("PostgreSQL has no relation \(schema).\(name)")
    }
    func place(of column: String) -> Int {
      guard let found = relation.columns.firstIndex(where: { $0.name == column }) else {
        preconditionFailure("\(schema).\(name) has no column \(column)")
      }
      return found
    }
    let places = filled.map(place)
    let keysByPlace = Dictionary(uniqueKeysWithValues: keys.map { (place(of: $0.key), $0.value) })
    // Tables know their own id, by which `pg_description` and its like name them.
    let hasTableOID = !relation.isView
    var values = relation.columns.map(\.standard)
    if hasTableOID { values.append(.oid(relation.oid)) }
    let standard = values
    var columns: [(name: String, type: SQLType)] = relation.columns.map { ($0.name, $0.type) }
    if hasTableOID { columns.append((name: "tableoid", type: .oid)) }
    let cache = SystemRowCache(source)
    self.init(schema: schema, name: name, oid: relation.oid, columns: columns) { input in
      var input = input
      input.choice = keysByPlace.isEmpty ? nil : VirtualTables.Choice(by: keysByPlace, input)
      return cache.rows(for: input) {
        rows(input).map { values in
          var row = standard
          for (place, value) in zip(places, values) { row[place] = value }
          return row
        }
      }
    }
    self.keys = keysByPlace.mapValues(\.reach)
    hiddenCount = hasTableOID ? 1 : 0
  }
}
