import Values

/// `CREATE` and `DROP SUBSCRIPTION`, and the forms of `ALTER SUBSCRIPTION` that other objects do not have (`AuxiliarySyntax`).
package struct SubscriptionSyntax: Sendable {
  package enum Action: Sendable {
    case create(connection: String)
    case drop(ifExists: Bool)
    case connection(String)
    /// `SET (…)`, `ENABLE` and `DISABLE`, and `SKIP (…)`.
    case set, enable, skip
    case setPublications, addPublications, dropPublications, refresh
  }

  package var name: String
  package var action: Action
  package var publications: [String]
  package var options: [OptionSyntax]

  package var command: String {
    switch action {
    case .create: "CREATE SUBSCRIPTION"
    case .drop: "DROP SUBSCRIPTION"
    default: "ALTER SUBSCRIPTION"
    }
  }
}

extension TreeReader {
  /// Nil for any other statement.
  mutating func subscription(_ tag: String, _ body: ParseNode) throws(SQLError) -> SubscriptionSyntax? {
    let action: SubscriptionSyntax.Action
    switch tag {
    case "CreateSubscriptionStmt": action = .create(connection: body.string("conninfo") ?? "")
    case "DropSubscriptionStmt":
      // Nothing depends on a subscription.
      body["behavior"]?.skip()
      action = .drop(ifExists: body.bool("missing_ok"))
    case "AlterSubscriptionStmt":
      action =
        switch body.string("kind") {
        case "ALTER_SUBSCRIPTION_CONNECTION": .connection(body.string("conninfo") ?? "")
        case "ALTER_SUBSCRIPTION_SET_PUBLICATION": .setPublications
        case "ALTER_SUBSCRIPTION_ADD_PUBLICATION": .addPublications
        case "ALTER_SUBSCRIPTION_DROP_PUBLICATION": .dropPublications
        case "ALTER_SUBSCRIPTION_REFRESH": .refresh
        case "ALTER_SUBSCRIPTION_ENABLED": .enable
        case "ALTER_SUBSCRIPTION_SKIP": .skip
        default: .set
        }
    default: return nil
    }
    return SubscriptionSyntax(
      name: body.string("subname") ?? "", action: action, publications: body.names("publication"),
      options: options(body.list("options")))
  }
}
