/// The form of the queries in a statement: `SelectPlan` as the binder resolves them, and `PhysicalQuery` as they run.
///
/// The clauses of a write are the same in both forms, so their types take the form as a parameter. The executor accepts only the
/// physical one, and only the optimizer makes that.
///
/// Code for each statement reads these types by closures: a key path into a generic type costs thousands of instructions at each use.
package protocol QueryForm: Sendable {
  /// A table of `WITH`.
  associatedtype Table: AnyObject & Sendable

  /// The query as it was written.
  var bound: SelectPlan { get }
  /// Whether its rows come of several reads that must be of one snapshot.
  var readsInSteps: Bool { get }

  /// Nil for a table that changes no rows.
  static func change(in table: Table) -> StatementPlan<Self>.Body?
}

package typealias BoundStatement = StatementPlan<SelectPlan>
package typealias BoundInsert = InsertPlan<SelectPlan>
package typealias BoundChange = ChangePlan<SelectPlan>
package typealias BoundReturning = Returning<SelectPlan>
package typealias BoundCheck = RowCheck<SelectPlan>
package typealias BoundSubquery = SubqueryPlan<SelectPlan>

package typealias PhysicalStatement = StatementPlan<PhysicalQuery>
package typealias PhysicalInsert = InsertPlan<PhysicalQuery>
package typealias PhysicalChange = ChangePlan<PhysicalQuery>
package typealias PhysicalReturning = Returning<PhysicalQuery>
package typealias PhysicalCheck = RowCheck<PhysicalQuery>
package typealias PhysicalSubquery = SubqueryPlan<PhysicalQuery>

extension SelectPlan: QueryForm {
  package var bound: SelectPlan { self }

  package var readsInSteps: Bool { readsTable }

  package static func change(in table: CommonTable) -> BoundStatement.Body? {
    if case .change(let body) = table.rows { body } else { nil }
  }
}

extension QueryForm {
  package var rowAccess: RowAccess {
    bound.innermostLocking != nil || readsInSteps ? .several : bound.readsTable ? .single : .none
  }
}
