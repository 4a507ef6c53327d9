/// How a store is reached, and as whom. What is nil comes from elsewhere, or has AWS's default.
package struct S3Settings: Codable, Sendable, Equatable {
  package struct Credentials: Codable, Sendable, Equatable, CustomStringConvertible {
    var keyID: String
    var secret: String
    var token: String?
    package var description: String { "(credentials)" }
  }

  package var endpoint: String?
  package var region: String?
  /// True where a bucket in another region is refused.
  package var isRegionFixed: Bool?
  package var credentials: Credentials?
  /// A file of trusted authorities, in place of the system's.
  package var authorities: String?
  /// True where the store has answered an earlier connection of the same job (see `RetrySchedule`).
  package var hasAnswered: Bool?

  package init(endpoint: String? = nil, region: String? = nil) { (self.endpoint, self.region) = (endpoint, region) }

  /// From the variables and files of AWS's own tools.
  /// - Parameter read: the text of a file; nil where there is none.
  package init(environment: [String: String], read: (String) throws -> String?) throws {
    let profile = try Profile(environment: environment, read: read)
    endpoint = profile.value("endpoint_url", or: "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL")
    (region, authorities, credentials) = (profile.region, profile.value("ca_bundle", or: "AWS_CA_BUNDLE"), profile.keys)
  }

  /// Whether its credentials will expire.
  package var hasSessionToken: Bool { credentials?.token != nil }

  /// Takes from other settings what these leave open.
  package func completed(by other: S3Settings) -> S3Settings {
    var all = S3Settings(endpoint: endpoint ?? other.endpoint, region: region ?? other.region)
    (all.credentials, all.authorities) = (credentials ?? other.credentials, authorities ?? other.authorities)
    all.hasAnswered = hasAnswered ?? other.hasAnswered
    all.isRegionFixed = isRegionFixed ?? other.isRegionFixed
    return all
  }
}

/// A request that has failed for good. It holds no secret.
package struct S3Error: Error, CustomStringConvertible {
  /// The service's name for it, such as `NoSuchKey`; empty where no answer came.
  package var code: String
  package var description: String
}
