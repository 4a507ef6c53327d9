import Executor
import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// What a write computes with the settings that it began with: the checks of its table, which the tablets test, and the defaults
/// of `COPY`, which are made for a batch of rows. A function or a `BEFORE` trigger must not leave a setting changed on which these depend.
struct SettingsOfWrite {
  private let table: TableDescriptor
  private let roles: [RoleID]
  private let format: FormatSettings
  private var defaults: [(expression: Expression, value: Datum?)] = []

  /// The stable functions that give the same value in any time zone and style.
  private static let timeFunctions: Set = ["now", "statement_timestamp", "transaction_timestamp", "current_setting"]
  private static let roleFunctions: Set = ["current_user", "session_user"]

  /// - Returns: nil where nothing depends on what the trigger sets.
  init?(before event: TriggerEvent, in session: isolated SQLSession) {
    guard event.trigger.timing == .before, event.operation == .insert || event.operation == .update else { return nil }
    let copied = Self.defaultsOfCopy(into: event.table, session)
    guard !copied.isEmpty || event.table.hasStableChecks else { return nil }
    self.init(of: event.table, under: session.settings)
    let evaluation = session.evaluation(parameters: [])
    defaults = copied.map { ($0, try? $0.evaluate(row: [], evaluation)) }
  }

  init(of table: TableDescriptor, under settings: Settings) {
    self.table = table
    roles = [settings.role, settings.sessionRole]
    format = settings.format
  }

  /// The stable defaults of the columns that a running `COPY` leaves out.
  private static func defaultsOfCopy(into table: TableDescriptor, _ session: isolated SQLSession) -> [Expression] {
    guard session.routines.frames.isEmpty, case .copy(let copy)? = session.runningPortal?.statement.statement.syntax,
      !copy.columns.isEmpty
    else { return [] }
    return table.columns.compactMap { column in
      guard !copy.columns.contains(column.name), case .expression(let value, _)? = column.insertedDefault else {
        return nil
      }
      return value.volatility == .stable ? value : nil
    }
  }

  func requireUnchanged(in session: isolated SQLSession) throws(SQLError) {
    let hint = "Change the setting before the statement, or set it back before the function returns."
    for (expression, value) in defaults {
      guard let value, let now = try? expression.evaluate(row: [], session.evaluation(parameters: [])),
        !now.isIdentical(to: value)
      else { continue }
      throw .unsupported("a trigger that changes a setting which a default of COPY reads", hint: hint)
    }
    let changesRole = roles != [session.settings.role, session.settings.sessionRole]
    let changesFormat = format != session.settings.format
    guard changesRole || changesFormat else { return }
    func isConcerned(_ node: Expression) -> Bool {
      guard node.mapOperands({ .column(0, $0.type) }).volatility == .stable else { return false }
      guard case .call(let id, _, _) = node, let name = FunctionCatalog.function(id)?.name else { return changesFormat }
      return Self.roleFunctions.contains(name) ? changesRole : changesFormat && !Self.timeFunctions.contains(name)
    }
    let rules = table.columns.flatMap { $0.domain?.rules.compactMap(\.check?.expression) ?? [] }
    guard (table.checks.map(\.expression) + rules).contains(where: { $0.contains(where: isConcerned) }) else { return }
    throw .unsupported("a function that changes a setting which a check of table \"\(table.name)\" reads", hint: hint)
  }
}
