import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// The subqueries of a write that are the same for all rows. They run before the write, so that their values can go to the tablets.
extension Executor {
  /// What stands for the value of each subquery; nil where rows have to ask for it.
  ///
  /// PostgreSQL runs one when a row first asks for its value. Where an earlier run would show, by an effect or an error, it is left to
  /// the rows.
  func results(of subqueries: [PhysicalSubquery]) async throws(SQLError) -> [Expression?] {
    // What they read, and what the statement around them reads or searches, is of one time.
    if subqueries.readTables() { try await transaction?.takeSnapshot(for: .statement) }
    var results: [Expression?] = []
    for given in subqueries {
      // It may read the values of subqueries that stand before it.
      let subquery = given.mappingInputs { $0.putting(results) }
      // A policy below it may read a setting that the statement changes.
      let readsSession = !subquery.isCall && [subquery].containsCall(where: \.isOrdered)
      let waits =
        subquery.hasEffects || subquery.query.bound.hasOrderedCalls || readsSession
        || subquery.isCall && !settings.optimizes
      do throws(SQLError) {
        results.append(subquery.isPruned || waits && !subquery.runsFirst ? nil : try await result(of: subquery))
      } catch {
        guard !subquery.runsFirst, error.isOfValues || subquery.isReadingCall && error.state != .queryCanceled else {
          throw error
        }
        results.append(nil)
      }
    }
    return results
  }

  /// The same execution with the `fixedValues` of a change as parameters.
  func withFixedValues(of plan: PhysicalChange) async throws(SQLError) -> Executor {
    var own = self
    for (number, parameter) in plan.fixedValues {
      let subquery = plan.subqueries[number]
      if subquery.query.bound.readsTable { try await transaction?.takeSnapshot(for: .statement) }
      var parameters = own.evaluation.withParameters(atLeast: parameter + 1).parameters
      do throws(SQLError) {
        parameters[parameter] = try await AppliedSubquery(subquery, at: 0, own) { $0 }.value(for: [])
      } catch {
        guard !subquery.isCall, subquery.query.tree.onlyReads, error.isOfValues else { throw error }
        own.evaluation = own.evaluation.raising(error, for: parameter)
      }
      own = own.with(parameters: parameters)
    }
    return own
  }

  /// The same execution, if it reads the present. A policy judges so, also where its statement reads the past.
  var inPresent: Executor {
    guard transaction?.options.chosenTime != nil else { return self }
    var present = self
    present.transaction = nil
    present.commonRows = CommonRows()
    return present
  }

  private func result(of subquery: PhysicalSubquery) async throws(SQLError) -> Expression? {
    if !subquery.runsFirst {
      if !subquery.isCorrelated, subquery.guards.contains(where: { $0.foldConstants(evaluation).isNeverTrue }) {
        return .constant(subquery.skippedValue, subquery.type)
      }
      if subquery.routineCall != nil || subquery.isReadingCall { return try await result(ofCall: subquery) }
      guard !subquery.isCorrelated, subquery.comparison?.readsOnlySubqueryRow ?? true
      else { return nil }
    }
    var own = subquery
    if !own.runsFirst { own.guards = [] }
    return .constant(try await AppliedSubquery(own, at: 0, self) { $0 }.value(for: []), subquery.type)
  }
}

extension SQLError {
  /// Whether it follows from the values that a query has met, or a function has raised it. A second attempt then gets the same.
  package var isOfValues: Bool {
    let kind = state.code.prefix(2)
    // `current_setting` and `currval` raise the last two.
    return kind == "21" || kind == "22" || state == .undefinedObject || state == .objectNotInPrerequisiteState
      || context != nil && !["08", "25", "40", "53", "54", "55", "57", "58", "72", "XX"].contains(kind)
  }
}
