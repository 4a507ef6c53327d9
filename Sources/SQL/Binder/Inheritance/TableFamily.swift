import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// A table that a statement names without `ONLY`, and the tables that inherit from it.
struct TableFamily {
  /// One of these tables.
  struct Member {
    let table: TableDescriptor
    /// For each column of the parent, the position of the table's column of that name; nil for a hidden one.
    let positions: [Int?]

    var oid: Expression { .constant(.oid(table.id.rawValue), .oid) }
  }

  let parent: TableDescriptor
  /// The parent comes first.
  let members: [Member]

  /// Each branch of a locking union has the columns of all tables, so its size grows with the square of their number.
  private static let lockedTablesMax = 100

  /// Nil unless the table has children.
  init?(_ parent: TableDescriptor, named relation: RelationSyntax, in context: BindingContext) {
    let descendants = context.descendants(of: parent, named: relation)
    if descendants.isEmpty { return nil }
    self.parent = parent
    members = ([parent] + descendants).map { table in
      let positions = parent.columns.map { column -> Int? in
        if column.isHidden { return nil }
        if let position = table.position(ofColumnNamed: column.name), table.columns[position].type == column.type {
          return position
        }
        // ALTER TABLE changes one table after the other. It may bind a view in between, but nothing may run.
        context.refuse(SQLError("55006", "cannot use table \"\(parent.name)\" while its children are being altered"))
        return nil
      }
      return Member(table: table, positions: positions)
    }
  }

  /// The rows of all tables, with the parent's columns and then `tableoid`.
  var rows: SelectPlan {
    let types = parent.types + [.oid]
    let branches = members.map { member in
      let values: [Expression] = zip(member.positions, types).map { position, type in
        position.map { .column($0, type) } ?? .constant(.null, type)
      }
      return SelectPlan(values + [member.oid], over: .table(member.table))
    }
    let union = SetOperationPlan(kind: .union, isAll: true, branches: branches, types: types)
    return SelectPlan(types.enumerated().map { .column($0, $1) }, over: .setOperation(union))
  }

  /// The same for a query that locks them. The columns of all tables follow, and the others are computed from these. So a row that
  /// has changed since the search can be evaluated again.
  func lockableRows() throws(SQLError) -> SelectPlan {
    guard members.count <= Self.lockedTablesMax else {
      throw .unsupported(
        "locking rows through a parent of \(Self.lockedTablesMax) or more tables", hint: "Name the child, or use ONLY.")
    }
    let types = members.flatMap(\.table.types)
    var branches: [SelectPlan] = []
    var choices = [[Expression]](repeating: [], count: parent.columns.count)
    var oids: [WhenClause] = []
    var offset = 0
    for member in members {
      var values: [Expression] = types.map { .constant(.null, $0) }
      for (position, type) in member.table.types.enumerated() { values[offset + position] = .column(position, type) }
      branches.append(SelectPlan(values, over: .table(member.table)))
      for case (let place, let position?) in member.positions.enumerated() {
        choices[place].append(.column(offset + position, types[offset + position]))
      }
      let key = offset + member.table.keyPositions[0]
      oids.append(WhenClause(condition: .not(.isNull(.column(key, types[key]))), result: member.oid))
      offset += member.table.columns.count
    }
    var union = SetOperationPlan(kind: .union, isAll: true, branches: branches, types: types)
    union.lockedTables = members.map(\.table)
    var output: [Expression] = zip(choices, parent.types).map { $0.isEmpty ? .constant(.null, $1) : .coalesce($0, $1) }
    output.append(.when(oids, otherwise: nil, .oid))
    output += types.enumerated().map { .column($0, $1) }
    return SelectPlan(output, over: .setOperation(union))
  }
}

extension BindingContext {
  /// The tables that a name stands for besides its own. As in PostgreSQL, the temporary tables of other sessions are left out.
  package func descendants(of table: TableDescriptor, named relation: RelationSyntax) -> [TableDescriptor] {
    if relation.isOnly { return [] }
    return catalog.descendants(of: table.id).filter { !$0.isTemporary || $0.schema == temporarySchema }
  }

  /// The row types of the tables that a table inherits from, directly or not.
  func ancestors(ofRowType type: SQLType) -> [UInt32] {
    var found = type.composite.flatMap { catalog.tables[TableID($0)] }?.traits.parents ?? []
    var next = 0
    while next < found.count {
      found += (catalog.tables[found[next]]?.traits.parents ?? []).filter { !found.contains($0) }
      next += 1
    }
    return found.map(\.rawValue)
  }

  /// For a row of a child that becomes one of its ancestor: the names of the fields that it keeps. Nil for any other types.
  func inheritedFields(of source: SQLType, as target: SQLType) -> [String]? {
    guard let parent = target.composite, ancestors(ofRowType: source).contains(parent) else { return nil }
    return catalog.tables[TableID(parent)]?.visibleColumns.map(\.name)
  }
}

extension SelectPlan {
  /// Some values for each row of a source.
  init(_ output: [Expression], over source: RowSource) {
    self.init(allOf: source, output.map { ResultColumn(name: "?column?", type: $0.type) })
    shape = .plain(output)
  }
}
