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

extension ByteWriter {
  mutating func write(_ expiry: Expiry) {
    writeOptional(expiry.schedule) { $0.write($1) }
    write(expiry.isPaused)
  }
}

extension ByteReader {
  mutating func readExpiry() throws(CodingError) -> Expiry {
    var expiry = Expiry()
    expiry.schedule = try readOptional { reader throws(CodingError) in try reader.readString() }
    expiry.isPaused = try readBool()
    return expiry
  }
}
