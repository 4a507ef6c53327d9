import Expressions
import Keys
import Plan
import Schema
import SessionState
import Values

/// The executors for a table's stored expressions. In a client's session each is the statement's own (see `CodeRoles`).
extension Executor {
  /// For its checks, and for those of its columns' domains. A partition's own checks call no function that needs a session.
  package func running(checksOf table: TableDescriptor) -> Executor {
    guard let roles = calls?.codeRoles else { return self }
    return running(as: roles.role(forCodeOf: [table.access.owner], caller: roleOfStoredCalls))
  }

  /// The role that uses a domain has chosen it, but the domain's owner may have changed it since.
  func running(domain id: TableID) -> Executor {
    guard let roles = calls?.codeRoles, let owner = catalog.tables[id]?.access.owner else { return self }
    return running(as: roles.weaker(of: roleOfStoredCalls, and: owner))
  }

  func running(defaultOf column: ColumnDescriptor, of table: TableDescriptor) -> Executor {
    guard let roles = calls?.codeRoles else { return self }
    guard case .expression(let value, _)? = column.defaultValue else {
      let own = running(checksOf: table)
      return column.domain.map { own.running(domain: $0.id) } ?? own
    }
    // A statement that names a partition has that partition's defaults in its table.
    let partitions = catalog.partitions(of: table).filter { object in
      (object.partition?.ownDefaults ?? []).contains { own in
        guard own.column == column.id, case .expression(let other, _)? = own.value else { return false }
        return other.isSame(as: value)
      }
    }
    let authors = (partitions.isEmpty ? [table] : partitions).map(\.access.owner)
    return running(as: roles.role(forCodeOf: authors, caller: roleOfStoredCalls))
  }

  private func running(as role: RoleID) -> Executor {
    var executor = self
    executor.roleOfStoredCalls = role
    return executor
  }
}
