import Expressions
import Schema
import Synchronization

/// What the machine knows of its session. The session makes another one when any of this has changed.
final class RoutineEnvironment: Sendable {
  /// Equal where plans are the same.
  struct Stamp: Equatable {
    /// Counts the catalogs that the session has seen.
    var catalogNumber: Int
    /// `SQLSession.planGeneration`.
    var generation: Int
  }

  let stamp: Stamp
  let context: EvaluationContext
  let catalog: CatalogSnapshot
  let checksAsserts: Bool
  fileprivate let changeCount: Int
  fileprivate let temporarySchema: String?
  private let isConfirmed = Atomic(false)

  fileprivate init(_ stamp: Stamp, _ catalog: CatalogSnapshot, of session: isolated SQLSession) {
    (self.stamp, self.catalog, context) = (stamp, catalog, session.evaluation(parameters: []))
    let earlier = session.routines.environment.flatMap { $0.changeCount == session.settings.changeCount ? $0 : nil }
    checksAsserts = earlier?.checksAsserts ?? ((try? session.settings.value("plpgsql.check_asserts")) != "off")
    (changeCount, temporarySchema) = (session.settings.changeCount, session.temporarySchema)
  }

  /// Whether the session has done nothing since it last confirmed this one. A statement may then call a function without asking it.
  var isCurrent: Bool {
    get { isConfirmed.load(ordering: .relaxed) }
    set { isConfirmed.store(newValue, ordering: .relaxed) }
  }
}

extension SQLSession {
  func routineEnvironment() -> RoutineEnvironment {
    let catalog = catalog
    let stamp = RoutineEnvironment.Stamp(catalogNumber: routines.number(of: catalog), generation: planGeneration)
    let environment: RoutineEnvironment
    if let known = routines.environment, known.stamp == stamp, known.changeCount == settings.changeCount,
      known.context.statementTime == statementTime, known.temporarySchema == temporarySchema,
      known.context.transactionTime == transaction?.startTime ?? statementTime
    {
      environment = known
    } else {
      routines.doubtEnvironment()
      environment = RoutineEnvironment(stamp, catalog, of: self)
      routines.environment = environment
    }
    // The functions of a definition's step have other rights than the step.
    environment.isCurrent = place.callerOfPart == nil
    return environment
  }
}
