import Plan
import Values

extension VirtualTables {
  package static let standard: VirtualTables = {
    let relations =
      RelationCatalog.all + ConstraintCatalog.all + ProgramCatalog.all + ServerCatalog.all
      + PartitionCatalog.all + OwnCatalog.all + RoleCatalog.all + PolicyCatalog.all
    let activity = [
      ActivityView.activity, TransactionViews.locks, TransactionViews.transactions, HistoryHoldView.holds,
      StatisticsView.columns, StatementsView.statements, ProgressViews.indexes, ProgressViews.copies,
    ]
    return VirtualTables(
      relations + SearchCatalog.all + EmptyCatalog.all + ActivityStatistics.all + activity + InformationSchema.all
        + ClusterViews.all
        + TablespaceViews.all)
  }()
}

extension VirtualTable {
  /// What the rows of a relation follow from, and so how long they stay as they are.
  enum Source {
    case program, catalog
    /// The search path, the settings, or what other nodes say.
    case moment
  }

  /// A relation of PostgreSQL's, with all columns that it has there.
  /// - Parameters:
  ///   - filled: the columns that `rows` yields, in its order; all others have their standard value.
  ///   - owner: the columns that name the object that a row is about, where `rows` can go by `Input.chosen`.
  init(
    _ name: String, in schema: String = "pg_catalog", from source: Source = .catalog, owner: RowOwner? = nil,
    _ filled: [String] = [],
    rows: @escaping @Sendable (VirtualTables.Input) -> [Row] = { _ in [] }
  ) {
    guard let relation = SystemRelation.named(name, in: schema) else {
      preconditionFailure("PostgreSQL has no relation \(schema).\(name)")
    }
    let places = filled.map { column -> Int in
      guard let place = relation.columns.firstIndex(where: { $0.name == column }) else {
        preconditionFailure("\(schema).\(name) has no column \(column)")
      }
      return place
    }
    // Tables know their own id, by which `pg_description` and its like name them.
    let hasTableOID = !relation.isView
    var values = relation.columns.map(\.standard)
    if hasTableOID { values.append(.oid(relation.oid)) }
    let standard = values
    var columns: [(name: String, type: SQLType)] = relation.columns.map { ($0.name, $0.type) }
    if hasTableOID { columns.append((name: "tableoid", type: .oid)) }
    let cache = RowCache(source)
    let names = relation.columns.map(\.name)
    self.init(schema: schema, name: name, oid: relation.oid, columns: columns) { input in
      var input = input
      input.chosen = owner?.chosen(by: input, columns: names)
      return cache.rows(for: input, where: input.filter) {
        rows(input).map { values in
          var row = standard
          for (place, value) in zip(places, values) { row[place] = value }
          return row
        }
      }
    }
    hiddenCount = hasTableOID ? 1 : 0
  }
}
