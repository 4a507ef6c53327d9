import Keys
import Values

/// What a role may read as of an earlier time: only what it could read then, and can read now.
///
/// `Rights` asks it for every object of a catalog that has a `past`, so no reader has to remember the rule.
package final class PastRights: Sendable {
  /// By today's definitions alone.
  package let now: Rights
  /// By those of that time alone. A role that did not exist had no rights.
  package let then: Rights
  package let past: PastCatalog
  private let present: CatalogSnapshot

  init(now: Rights, then: Rights, in present: CatalogSnapshot, _ past: PastCatalog) {
    self.now = now
    self.then = then
    self.present = present
    self.past = past
  }

  /// Whether a test of rights holds at both times. It finds the earlier object by its id, since a name may have passed to another one.
  /// Of an object that did not exist, only the owner passes. Where its past is not known, only a superuser does: the object may have had
  /// another owner, and any role can make enough changes to displace the history.
  package func allows(_ object: TableDescriptor, _ test: (Rights, TableDescriptor) -> Bool) -> Bool {
    guard test(now, object) else { return false }
    guard let former = past.catalog.tables[object.id] else {
      return past.isNewer(object.id) ? then.owns(object) : then.isSuperuser
    }
    // A child whose past is not known may have joined since.
    let children = present.descendants(of: object.id).map(\.id)
    if children.contains(where: { past.catalog.tables[$0] == nil && !past.isNewer($0) }) { return then.isSuperuser }
    // A grant on code that runs as its owner is a grant on the code of that time.
    if object.lendsRights, past.changedCode.contains(object.id), !then.owns(object) { return false }
    return test(then, former) && couldName(former, whichIs: object)
  }

  /// On the whole object, or on one of its columns. Only those that show rows need to have held then.
  func privileges(on object: TableDescriptor, column: UInt16?) -> Privileges {
    let held = now.privileges(on: object, column: column)
    guard object.guardsRows, present.tables[object.id] != nil else { return held }
    let reading: Privileges = [.select, .execute]
    let mayRead = allows(object) { rights, state in
      // A table and a partition number their columns apart.
      rights.has(reading, on: state, column: state.partition?.table == object.partition?.table ? column : nil)
    }
    return mayRead ? held : held.subtracting(reading)
  }

  func isLimited(byPoliciesOf table: TableDescriptor) -> Bool {
    now.isLimited(byPoliciesOf: table) || past.catalog.tables[table.id].map(then.isLimited) == true
  }

  /// The policies for `SELECT` that applied to the role then, for today's catalog. Nil where it could read all rows.
  /// - Throws: 42501 where one of them cannot be computed as it was, because what it uses has changed.
  package func formerPolicies(of table: TableDescriptor) throws(SQLError) -> [Policy]? {
    guard let former = past.catalog.tables[table.id], then.isLimited(byPoliciesOf: former) else { return nil }
    return try then.policies(of: former, for: .select).map { given throws(SQLError) in
      guard let using = given.using else { return given }
      // Today's copy of the same condition knows the columns that were renamed since.
      let copy = table.traits.policies.lazy.compactMap(\.using).first {
        $0.sql == using.sql && $0.dependencies.map(\.columns) == using.dependencies.map(\.columns)
      }
      let isComputable = using.dependencies.allSatisfy { used in
        !past.changedCode.contains(used.relation) && (copy != nil || keepsColumns(used))
      }
      guard isComputable else {
        throw SQLError(
          .insufficientPrivilege,
          "policy \"\(given.name)\" of table \"\(table.name)\" cannot judge rows of the past",
          detail: "A function, view or column that it used has changed since.", hint: "Read as of a later time.")
      }
      var policy = given
      policy.using = copy ?? using
      return policy
    }
  }

  private func keepsColumns(_ used: ViewDefinition.Dependency) -> Bool {
    guard let object = present.tables[used.relation] else { return false }
    let former = past.catalog.tables[used.relation]?.columns ?? []
    return former.filter { used.columns.contains($0.id) }.allSatisfy { object.column(named: $0.name)?.id == $0.id }
  }

  /// A role that cannot use the schema today has reached the object through a view or a policy, which needs no such privilege.
  private func couldName(_ former: TableDescriptor, whichIs object: TableDescriptor) -> Bool {
    guard !object.isOfSession, let schema = present.schema(named: object.schema), now.has(.usage, on: schema) else {
      return true
    }
    return past.catalog.schema(named: former.schema).map { then.has(.usage, on: $0) } ?? then.isSuperuser
  }
}

extension TableDescriptor {
  fileprivate var lendsRights: Bool {
    view != nil && !isStored && traits.isSecurityInvoker != true || function?.isSecurityDefiner == true
  }

  /// Whether its grants decide which roles read rows.
  fileprivate var guardsRows: Bool { isStored && !isIndex || partition != nil || lendsRights }
}
