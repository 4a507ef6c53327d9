import Expressions
import Keys
import Plan
import Schema
import SessionState
import Values

extension VirtualTables {
  package static func of(_ dialect: Dialect) -> VirtualTables { dialect == .postgres15 ? standard : CatalogOf18.tables }
}

/// The relations of dialect 18. A changed one shows the rows of dialect 15 in other columns.
enum CatalogOf18 {
  /// A row of dialect 15, by the names of its columns.
  private typealias Earlier = (String) -> Datum
  private typealias Fill = @Sendable (Earlier, VirtualTables.Input) -> Datum

  static let tables: VirtualTables = {
    let known = VirtualTables.standard.tables.map { table in
      SystemRelation.changedIn18.first { $0.oid == table.oid }.map { reshaped(table, as: $0) } ?? table
    }
    let added = SystemRelation.changedIn18.filter { SystemRelation.named($0.name, in: $0.schema) == nil }
    return VirtualTables(known + added.map(table(ofNew:)))
  }()

  /// The columns that are new or have other values, where their standard value would be wrong.
  private static let fills: [String: Fill] = [
    "attstattarget": { row, _ in target(row("attstattarget")) },
    "stxstattarget": { row, _ in target(row("stxstattarget")) },
    "colllocale": { row, _ in row("colliculocale") },
    "datlocale": { row, _ in row("daticulocale") },
    "conenforced": { row, input in .bool(constraint(row, input)?.isEnforced ?? true) },
    "conperiod": { row, input in
      .bool(constraint(row, input).map { $0.isTemporal || $0.foreignKey?.hasPeriod == true } ?? false)
    },
    "pubgencols": { _, _ in .text("n") },
    "substream": { row, _ in .text((try? row("substream").boolean()) == true ? "t" : "f") },
    "subpasswordrequired": { _, _ in .bool(true) },
    "suborigin": { _, _ in .text("any") },
    "worker_type": { row, _ in row("pid").isNull ? .null : .text("apply") },
    "set_option": { row, input in .bool(membership(row, input)?.given.maySet ?? true) },
    "inherit_option": { row, input in
      .bool(membership(row, input).map { $0.given.inherits ?? $0.member.inherits } ?? true)
    },
    // Of `pg_auth_members`. No other relation gains this column.
    "oid": { row, _ in
      guard case .oid(let member) = row("member"), case .oid(let role) = row("roleid"),
        case .oid(let grantor) = row("grantor")
      else { return .null }
      return .oid(1 << 31 | member << 15 ^ role ^ grantor &* 0x9e37_79b1)
    },
  ]

  /// Of a row of `pg_constraint` that may be not enforced or have a period; nil for most others.
  private static func constraint(_ row: Earlier, _ input: VirtualTables.Input) -> ListedConstraint? {
    guard case .oid(let table) = row("conrelid"), case .oid(let oid) = row("oid"),
      let object = input.catalog.tables[TableID(table)]
    else { return nil }
    let whole = object.partition.flatMap { input.catalog.tables[$0.table] } ?? object
    guard
      whole.checks.contains(where: { !$0.isEnforced }) || whole.indexes.contains(where: \.isTemporal)
        || whole.foreignKeys.contains(where: { !$0.isEnforced || $0.hasPeriod })
    else { return nil }
    return input.catalog.listedConstraints(of: object).first { $0.oid == oid }
  }

  /// Of a row of `pg_auth_members`.
  private static func membership(_ row: Earlier, _ input: VirtualTables.Input)
    -> (member: RoleDescriptor, given: RoleDescriptor.Membership)?
  {
    guard case .oid(let id) = row("member"), case .oid(let role) = row("roleid"),
      case .oid(let grantor) = row("grantor"),
      let member = input.catalog.roleObject(RoleID(id))?.role
    else { return nil }
    return member.memberships.first {
      $0.role.rawValue == role && input.catalog.laterGrantor(of: $0).rawValue == grantor
    }.map { (member, $0) }
  }

  /// -1 has become NULL.
  private static func target(_ earlier: Datum) -> Datum {
    guard case .int4(let value) = earlier, value >= 0 else { return .null }
    return .int2(Int16(clamping: value))
  }

  /// What a new column has that nothing fills. A view of statistics counts nothing there.
  private static func nothing(in column: SystemRelation.Column, of relation: SystemRelation) -> Datum {
    guard relation.isView else { return column.standard }
    return switch column.type.kind {
    case .int8: .int8(0)
    case .float8: .float8(0)
    case .boolean: .bool(false)
    default: .null
    }
  }

  private static func reshaped(_ table: VirtualTable, as relation: SystemRelation) -> VirtualTable {
    let places = Dictionary(uniqueKeysWithValues: table.columns.enumerated().map { ($1.name, $0) })
    let hidden = table.columns.suffix(table.hiddenCount)
    let columns: [(name: String, type: SQLType)] = relation.columns.map { ($0.name, $0.type) } + hidden
    // For each column, the earlier one that has the same values.
    let kept: [Int?] = columns.map { column in
      places[column.name].flatMap { table.columns[$0].type.kind == column.type.kind ? $0 : nil }
    }
    let sources: [@Sendable (Row, VirtualTables.Input) -> Datum] = columns.indices.map { place in
      if let earlier = kept[place] { return { row, _ in row[earlier] } }
      let column = relation.columns[place]
      if let fill = fills[column.name] { return { row, input in fill({ places[$0].map { row[$0] } ?? .null }, input) } }
      guard let wider = places[column.name] else {
        let value = nothing(in: column, of: relation)
        return { _, _ in value }
      }
      precondition(column.type.kind == .int2, "\(relation.name).\(column.name) has another type, and no value")
      return { row, _ in (try? row[wider].integer()).map { .int2(Int16(clamping: $0)) } ?? .null }
    }
    var result = VirtualTable(
      schema: table.schema, name: table.name, oid: table.oid, columns: columns, hiddenCount: table.hiddenCount
    ) { given in
      var input = given
      let conditions = (given.filter?.conjuncts ?? []).filter { $0.columnsUsed.allSatisfy { kept[$0] != nil } }
      input.filter = .conjunction(conditions.map { $0.mapColumns { kept[$0] ?? $0 } })
      return await table.rows(input).map { row in sources.map { $0(row, given) } }
    }
    for (place, earlier) in kept.enumerated() { result.keys[place] = earlier.flatMap { table.keys[$0] } }
    return result
  }

  /// These are about parts of PostgreSQL that Apus lacks. One has a row all the same, which monitors expect.
  private static func table(ofNew relation: SystemRelation) -> VirtualTable {
    let rows: [Row] =
      relation.name == "pg_stat_checkpointer" ? [relation.columns.map { nothing(in: $0, of: relation) }] : []
    return VirtualTable(
      schema: relation.schema, name: relation.name, oid: relation.oid,
      columns: relation.columns.map { ($0.name, $0.type) }
    ) { _ in rows }
  }
}
