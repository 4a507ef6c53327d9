import Coding

/// The options of a table whose rows expire.
///
/// The table keeps them in a policy without a name and without roles, whose condition is `expression IS NULL`. So the expression
/// follows renamed columns and holds on to the objects that it needs, as any policy does.
package struct Expiry: Hashable, Sendable {
  package static let expressionOption = "ttl_expiration_expression"

  /// `ttl_job_cron`.
  package var schedule: String?
  /// `ttl_pause`.
  package var isPaused = false

  package init() {}
}

extension ObjectTraits {
  package var securityPolicies: [Policy] { policies.filter { $0.expiry == nil } }

  package var expiryPolicy: Policy? {
    get { policies.first { $0.expiry != nil } }
    set { policies = (newValue.map { [$0] } ?? []) + securityPolicies }
  }
}

extension Expiry: Record {
  package static var blank: Self { Self() }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&schedule)
    try coder.field(&isPaused)
  }
}
