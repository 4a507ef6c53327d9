import Binder
import Expressions
import Keys
import Schema
import SessionState
import Syntax
import Values

/// The options of a table whose rows expire. They have CockroachDB's names.
extension Definer {
  func createExpiringTable(_ syntax: CreateTableSyntax) async throws(SQLError) {
    let changes = try schemaChanges("CREATE TABLE", isOneStep: false)
    let schema = try TableBuilder.targetSchema(syntax.relation, bindingContext())
    let existed = catalog.relation(schema: schema, name: syntax.relation.name) != nil
    var plain = syntax
    plain.options.removeAll(where: \.isOfExpiry)
    try await createTable(plain)
    guard !existed, let made = catalog.relation(schema: schema, name: syntax.relation.name) else { return }
    try await set(.expiry(syntax.options, isReset: false), of: made, changes)
  }

  /// The expression is computed in UTC, and rows with the times of another zone would go early.
  private func requireNoLocalTime(in text: String, over table: TableDescriptor) throws(SQLError) {
    var binder = try ExpressionBinder(over: catalog.presented(table), clause: Expiry.expressionOption, bindingContext())
    // What only a statement can bind is computed in UTC, too.
    var nodes = try StoredQuery.parse("SELECT \(text)").items.compactMap { try? binder.bind($0.value) }
    while let node = nodes.popLast() {
      let kinds = node.operands.map(\.type.kind)
      if node.type.kind == .timestampTZ, kinds == [.timestamp] || kinds == [.date] {
        throw SQLError(
          .invalidParameterValue, "\(Expiry.expressionOption) depends on the session's time zone",
          hint: "Name the zone: value::timestamp AT TIME ZONE 'UTC'.")
      }
      nodes += node.operands
    }
  }

  func applyExpiry(_ options: [OptionSyntax], isReset: Bool, to table: inout TableDescriptor) throws(SQLError) {
    guard TemporarySchema.processID(of: table.schema) == nil else { throw .unsupported("expiry in a temporary table") }
    if !isReset { try TableBuilder.check(options) }
    var policy = table.traits.expiryPolicy ?? Policy(name: "", command: .expiry, isPermissive: true, roles: [])
    var expiry = policy.expiry ?? Expiry()
    // The binder notes a relation by its location.
    let relation = RelationSyntax(schema: table.schema, name: table.name, location: 0)
    for option in options where option.isOfExpiry {
      let text = option.text ?? ""
      switch (option.name, isReset) {
      case ("ttl", true), (Expiry.expressionOption, true): policy.using = nil
      // CockroachDB shows it in the definition of such a table.
      case ("ttl", false):
        guard try StatementBinder.isOn(option) else { throw .unsupported("ttl = off", hint: "Use RESET (ttl).") }
      case (Expiry.expressionOption, false):
        do throws(SQLError) {
          policy.using = try StoredPolicy.expiry(
            text, on: relation, in: bindingContext())
          try requireNoLocalTime(in: text, over: table)
        } catch {
          // Its position is none in the statement.
          throw SQLError(error.state, error.message, detail: error.detail, hint: error.hint)
        }
      case ("ttl_job_cron", _):
        if !isReset { _ = try CronSchedule(text) }
        expiry.schedule = isReset ? nil : text
      case ("ttl_pause", _): expiry.isPaused = isReset ? false : try StatementBinder.isOn(option)
      default:
        throw SQLError(
          .invalidParameterValue, "unrecognized parameter \"\(option.name)\"",
          hint: "Rows expire by \(Expiry.expressionOption), ttl_job_cron and ttl_pause. The pace follows the load.")
      }
    }
    policy.expiry = expiry
    if policy.using != nil {
      table.traits.expiryPolicy = policy
    } else {
      guard isReset else { throw SQLError(.invalidParameterValue, "\(Expiry.expressionOption) must be set") }
      table.removePolicy(policy.name)
    }
  }
}
