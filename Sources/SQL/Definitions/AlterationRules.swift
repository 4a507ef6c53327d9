import Keys
import Schema
import Syntax
import Values

/// The order of the clauses of one `ALTER TABLE`, and what partitions allow of each.
extension AlterationSyntax {
  /// PostgreSQL executes the clauses in these passes, however they are written (`AT_PASS_…` in `tablecmds.c`).
  enum Pass: CaseIterable {
    case drop, type
    /// For a dropped column that a USING reads.
    case dropRead
    case addColumn, notNull, addIndex, addOther, rest
  }

  var pass: Pass {
    switch self {
    case .dropColumn, .dropConstraint, .dropIdentity, .dropExpression: .drop
    case .setDefault(_, let value): value == nil ? .drop : .addOther
    case .setNotNull(_, let isNotNull): isNotNull ? .notNull : .drop
    case .setType: .type
    case .addColumn: .addColumn
    case .addConstraint(let constraint):
      switch constraint.kind {
      case .check, .foreignKey: .addOther
      default: .addIndex
      }
    case .addIdentity, .setExpression: .addOther
    case .setTrait, .enableTrigger: .rest
    case .validateConstraint, .skipForeignKeys, .setIdentity, .alterConstraint, .changeOwner, .setTablespace, .tune,
      .split, .attachPartition, .detachPartition, .attachIndex, .distribute, .inherit, .noInherit:
      .rest
    }
  }

  /// For a partition or a partitioned table.
  func requireNoParentChange(of table: TableDescriptor) throws(SQLError) {
    switch self {
    case .inherit, .noInherit:
      let kind = table.partition == nil ? "partitioned table" : "a partition"
      throw SQLError(.wrongObjectType, "cannot change inheritance of \(kind)")
    default: break
    }
  }

  /// - Throws: 42P16 where `ALTER TABLE ONLY` would leave a table and its partitions with different columns or constraints.
  func requireFitForOnly(_ table: TableDescriptor) throws(SQLError) {
    func isNullable(_ name: String) -> Bool { table.column(named: name).map { !$0.isNotNull } ?? false }
    let added = "constraint must be added to child tables too"
    let removed = "cannot remove constraint from only the partitioned table when partitions exist"
    let refusal: String? =
      switch self {
      case .addColumn(let column, _):
        table.column(named: column.name) == nil ? "column must be added to child tables too" : nil
      case .dropColumn(let name, _, _):
        table.column(named: name) == nil
          ? nil : "cannot drop column from only the partitioned table when partitions exist"
      case .setType(let name, _, _, _):
        table.column(named: name) == nil
          ? nil : "type of inherited column \"\(name)\" must be changed in child tables too"
      case .setNotNull(let name, let isNotNull): isNotNull ? isNullable(name) ? added : nil : removed
      case .dropConstraint(let name, _, _): table.checks.contains { $0.name == name } ? removed : nil
      case .validateConstraint(let name):
        table.checks.contains { $0.name == name && !$0.isValidated }
          ? "constraint must be validated on child tables too" : nil
      case .addConstraint(let constraint):
        switch constraint.kind {
        case .check: added
        case .primaryKey(let names, _), .deferrablePrimaryKey(let names, _):
          names.contains(where: isNullable) ? added : nil
        default: nil
        }
      case .dropExpression:
        throw SQLError(.featureNotSupported, "ALTER TABLE / DROP EXPRESSION must be applied to child tables too")
      default: nil
      }
    if let refusal { throw SQLError(.invalidTableDefinition, refusal, hint: "Do not specify the ONLY keyword.") }
  }

  /// - Throws: what PostgreSQL says where a partition would lose what it has of its table; else 0A000, unless a partition can have
  ///   this change by itself.
  func requireFit(forPartition object: TableDescriptor, of table: TableDescriptor) throws(SQLError) {
    switch self {
    case .changeOwner, .setTablespace, .tune, .setDefault, .attachPartition, .detachPartition: return
    case .addColumn: throw SQLError(.wrongObjectType, "cannot add column to a partition")
    case .dropColumn(let name, _, _) where table.column(named: name) != nil:
      throw SQLError(.invalidTableDefinition, "cannot drop inherited column \"\(name)\"")
    case .setType(let name, _, _, _) where table.column(named: name) != nil:
      throw SQLError(.invalidTableDefinition, "cannot alter inherited column \"\(name)\"")
    case .addConstraint, .dropConstraint, .validateConstraint, .alterConstraint, .setNotNull: return
    case .skipForeignKeys, .enableTrigger, .setTrait: return
    default: try object.requireNoPartition()
    }
  }
}
