import Synchronization
import Values

/// What an expression may see besides its row: fixed for one statement, so that every row meets the same.
package final class EvaluationContext: Sendable {
  /// What changes while a statement runs. All statements of a session have the same.
  package final class Sources: Sendable {
    /// Returns the value of the transaction's first run, or records a new one.
    package typealias Recorder = @Sendable (_ new: () -> Int64) -> Int64

    /// 64 uniformly distributed bits (`random`, `gen_random_uuid`).
    fileprivate let random: @Sendable () -> UInt64
    /// Microseconds since 2000-01-01 UTC at the call (`clock_timestamp`).
    fileprivate let clock: @Sendable () -> Int64
    /// Nil where no replay follows (`EvaluationContext.repeatable`).
    fileprivate let record: Recorder?
    /// Asked before each call that may take long.
    fileprivate let isCanceled: (@Sendable () -> Bool)?

    package init(
      random: @escaping @Sendable () -> UInt64, clock: @escaping @Sendable () -> Int64,
      record: Recorder? = nil, isCanceled: (@Sendable () -> Bool)?
    ) {
      self.record = record
      self.random = random
      self.clock = clock
      self.isCanceled = isCanceled
    }
  }

  package let session: SessionContext
  package var statementTime: Int64 { session.statementTime }
  package var transactionTime: Int64 { session.transactionTime }
  package var settings: FormatSettings { session.settings }
  /// The values of `$1`, `$2`, …; each has its parameter's type already.
  package let parameters: [Datum]
  /// By the numbers of parameters whose subqueries have failed. Their values are NULL.
  let failures: [Int: SQLError]
  package var hasFailures: Bool { !failures.isEmpty }
  private let sources: Sources
  package var random: @Sendable () -> UInt64 { sources.random }
  package var clock: @Sendable () -> Int64 { sources.clock }
  package var isCanceled: (@Sendable () -> Bool)? { sources.isCanceled }
  /// Set for the call of a variant of a function.
  package let letters: Letters
  /// The same for the session of the last expression that brought its own.
  private let other = Mutex<EvaluationContext?>(nil)

  /// `random` nil gives a sequence that follows from the statement's time: for folding and for tests, never for rows.
  /// `clock` nil gives the statement's time at every call.
  package convenience init(
    statementTime: Int64, transactionTime: Int64, settings: FormatSettings = .standard, parameters: [Datum] = [],
    random: (@Sendable () -> UInt64)? = nil, clock: (@Sendable () -> Int64)? = nil,
    isCanceled: (@Sendable () -> Bool)? = nil
  ) {
    // `??` would wrap each function in two new closures.
    let ownRandom: @Sendable () -> UInt64
    if let random {
      ownRandom = random
    } else {
      ownRandom = PredictableSequence(seed: UInt64(bitPattern: statementTime)).next
    }
    let ownClock: @Sendable () -> Int64
    if let clock { ownClock = clock } else { ownClock = { statementTime } }
    self.init(
      SessionContext(statementTime: statementTime, transactionTime: transactionTime, settings: settings),
      parameters: parameters, sources: Sources(random: ownRandom, clock: ownClock, isCanceled: isCanceled))
  }

  package init(
    _ session: SessionContext, parameters: [Datum], failures: [Int: SQLError] = [:], sources: Sources,
    letters: Letters = .unicode
  ) {
    self.letters = letters
    self.failures = failures
    self.session = session
    self.parameters = parameters
    self.sources = sources
  }

  /// The same, in which a call that may take long fails once the condition holds.
  package func stopping(when isCanceled: @escaping @Sendable () -> Bool) -> EvaluationContext {
    EvaluationContext(
      session, parameters: parameters, failures: failures,
      sources: Sources(random: random, clock: clock, record: sources.record, isCanceled: isCanceled))
  }

  /// The same with other settings.
  package func with(settings: FormatSettings) -> EvaluationContext {
    let other = SessionContext(statementTime: statementTime, transactionTime: transactionTime, settings: settings)
    return EvaluationContext(other, parameters: parameters, failures: failures, sources: sources)
  }

  /// A value from state of the node, which a replay of the transaction gets again. `new` must not use `random` or `clock`.
  package func repeatable(_ new: () -> Int64) -> Int64 { sources.record?(new) ?? new() }

  /// The same with other parameters.
  package func with(parameters: [Datum]) -> EvaluationContext {
    EvaluationContext(session, parameters: parameters, failures: failures, sources: sources)
  }

  /// The same with room for the parameters that a plan sets.
  package func withParameters(atLeast count: Int) -> EvaluationContext {
    count > parameters.count
      ? with(parameters: parameters + repeatElement(.null, count: count - parameters.count)) : self
  }

  /// The same for a statement that numbers its parameters anew.
  package func ofOtherStatement(parameters: [Datum]) -> EvaluationContext {
    EvaluationContext(session, parameters: parameters, failures: [:], sources: sources)
  }

  /// The same, in which reading a parameter raises an error.
  package func raising(_ error: SQLError, for parameter: Int) -> EvaluationContext {
    var all = failures
    all[parameter] = error
    return EvaluationContext(session, parameters: parameters, failures: all, sources: sources)
  }

  func knowing(_ letters: Letters) -> EvaluationContext {
    EvaluationContext(session, parameters: parameters, failures: failures, sources: sources, letters: letters)
  }

  /// - Throws: 57014 where the statement is to stop.
  package func checkCancellation() throws(SQLError) {
    if isCanceled?() == true { throw SQLError(.queryCanceled, "canceling statement due to user request") }
  }

  /// This context as a session sees it.
  func within(_ session: SessionContext) -> EvaluationContext {
    if session === self.session { return self }
    return other.withLock { other in
      if let other, other.session === session { return other }
      let new = EvaluationContext(session, parameters: parameters, failures: failures, sources: sources)
      other = new
      return new
    }
  }
}

/// SplitMix64 (Steele, Lea and Flood 2014): the same numbers for the same seed.
private final class PredictableSequence: Sendable {
  private let state: Atomic<UInt64>
  init(seed: UInt64) { state = Atomic(seed) }

  @Sendable func next() -> UInt64 {
    var mixed = state.wrappingAdd(0x9e37_79b9_7f4a_7c15, ordering: .relaxed).newValue
    mixed = (mixed ^ (mixed >> 30)) &* 0xbf58_476d_1ce4_e5b9
    mixed = (mixed ^ (mixed >> 27)) &* 0x94d0_49bb_1331_11eb
    return mixed ^ (mixed >> 31)
  }
}

extension EvaluationContext {
  /// The transaction's time on the session's clock.
  var localTransactionTime: Int64 {
    get throws(SQLError) { try DateTime.local(fromInstant: transactionTime, zone: settings.timeZone) }
  }

  /// Midnight of the current day, on the session's clock.
  package var today: Int64 {
    get throws(SQLError) {
      try DateTime.timestamp(fromDate: DateTime.date(fromTimestamp: try localTransactionTime))
    }
  }
}
