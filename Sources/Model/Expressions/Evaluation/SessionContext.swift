import Values

/// What expressions see of the session that they belong to: its times, and how it writes and reads values. It is the same for
/// a whole statement, and travels to the tablets with what depends on it.
public final class SessionContext: Sendable {
  /// Microseconds since 2000-01-01 UTC: when the statement arrived.
  package let statementTime: Int64
  /// Microseconds since 2000-01-01 UTC: when the transaction began (`now()`).
  package let transactionTime: Int64
  package let settings: FormatSettings
  /// Whether it has the settings of a definition instead. These hold for one node of an expression, and not for its operands.
  package let isFixed: Bool

  package init(statementTime: Int64, transactionTime: Int64, settings: FormatSettings) {
    self.statementTime = statementTime
    self.transactionTime = transactionTime
    self.settings = settings
    isFixed = false
  }

  /// - Parameter labels: of the enumerations that the node reads or writes as text.
  init(fixing given: FormatSettings, labels: [TypeKind: [EnumerationLabel]]) {
    var own = given
    own.names = labels.isEmpty ? nil : ObjectNames(EnumerationLabels(labels))
    (statementTime, transactionTime, settings, isFixed) = (0, 0, own, true)
  }
}
