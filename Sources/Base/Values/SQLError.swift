/// An error as a client sees it (PostgreSQL manual, 55.8 "Error and Notice Message Fields").
///
/// Its fields lie behind one reference. Nearly every function may throw it, and every result and stack frame has room for it.
public struct SQLError: Error, Hashable, Sendable {
  private struct Fields: Hashable {
    var state: SQLState
    var message: String
    var detail: String?
    var hint: String?
    var position: Int?
    var schema: String?
    var table: String?
    var column: String?
    var dataType: String?
    var constraint: String?
    var context: String?
    var partition: Int16?
    var parameter: Int?
    var cause: Cause?
  }

  private indirect enum Box: Hashable { case of(Fields) }
  private var box: Box

  private var fields: Fields {
    get {
      switch box {
      case .of(let fields): fields
      }
    }
    set { box = .of(newValue) }
  }

  public init(
    _ state: SQLState, _ message: String, detail: String? = nil, hint: String? = nil, position: Int? = nil
  ) {
    box = .of(Fields(state: state, message: message, detail: detail, hint: hint, position: position))
  }

  public var state: SQLState {
    get { fields.state }
    set { fields.state = newValue }
  }
  public var message: String {
    get { fields.message }
    set { fields.message = newValue }
  }
  public var detail: String? {
    get { fields.detail }
    set { fields.detail = newValue }
  }
  public var hint: String? {
    get { fields.hint }
    set { fields.hint = newValue }
  }
  /// Where in the statement's text, in characters from 1.
  public var position: Int? {
    get { fields.position }
    set { fields.position = newValue }
  }
  public var schema: String? {
    get { fields.schema }
    set { fields.schema = newValue }
  }
  public var table: String? {
    get { fields.table }
    set { fields.table = newValue }
  }
  public var column: String? {
    get { fields.column }
    set { fields.column = newValue }
  }
  public var dataType: String? {
    get { fields.dataType }
    set { fields.dataType = newValue }
  }
  public var constraint: String? {
    get { fields.constraint }
    set { fields.constraint = newValue }
  }
  /// Where a long-running input stood, as `COPY t, line 3` (the message field W).
  public var context: String? {
    get { fields.context }
    set { fields.context = newValue }
  }
  /// The number of the partition of `table` whose row breaks a constraint. The session puts the partition's names into the error.
  package var partition: Int16? {
    get { fields.partition }
    set { fields.partition = newValue }
  }
  /// The number of the parameter whose type the binder could not determine, from 1. It stays on its node.
  package var parameter: Int? {
    get { fields.parameter }
    set { fields.parameter = newValue }
  }
  /// Nil where no code has to tell the error from others of its state.
  package var cause: Cause? {
    get { fields.cause }
    set { fields.cause = newValue }
  }
  package var isRaised: Bool { cause == .raised }
  /// Operator intervention and the end of a transaction's time: PostgreSQL sends these as FATAL.
  package var hasFatalState: Bool { [.adminShutdown, "57P02", .cannotConnectNow, "25P03", "25P04"].contains(state) }
  package var endsConnection: Bool { hasFatalState && !isRaised && cause != .lostRegion }
}

extension SQLError: CustomStringConvertible {
  /// For logs: code, message and detail.
  public var description: String { "\(state.code): \(message)" + (detail.map { " (\($0))" } ?? "") }
}

extension SQLError {
  /// A prepared statement would yield other columns than it was described with.
  package static let changedResult = SQLError(.featureNotSupported, "cached plan must not change result type")
    .with(.changedResult)

  package static func concurrentUpdate(detail: String? = nil, hint: String? = nil) -> SQLError {
    SQLError(.serializationFailure, "could not serialize access due to concurrent update", detail: detail, hint: hint)
      .with(.concurrentChange)
  }
}
