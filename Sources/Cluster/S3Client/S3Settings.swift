import Foundation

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
  package var credentials: Credentials?
  /// A file of trusted authorities, in place of the system's.
  package var authorities: String?

  package init(endpoint: String? = nil, region: String? = nil) { (self.endpoint, self.region) = (endpoint, region) }

  /// From the variables and files of AWS's own tools.
  /// - Parameter read: the text of a file; nil where there is none.
  package init(environment: [String: String], read: (String) throws -> String?) throws {
    let given = environment.filter { !$0.value.isEmpty }
    let (profile, home) = (given["AWS_PROFILE"] ?? "default", given["HOME"] ?? "")
    let config = Self.section(
      profile == "default" ? profile : "profile \(profile)",
      of: try read(given["AWS_CONFIG_FILE"] ?? "\(home)/.aws/config"))
    let keys = Self.section(profile, of: try read(given["AWS_SHARED_CREDENTIALS_FILE"] ?? "\(home)/.aws/credentials"))
    let stored = config.merging(keys) { $1 }
    endpoint = given["AWS_ENDPOINT_URL_S3"] ?? given["AWS_ENDPOINT_URL"] ?? stored["endpoint_url"]
    region = given["AWS_REGION"] ?? given["AWS_DEFAULT_REGION"] ?? stored["region"]
    authorities = given["AWS_CA_BUNDLE"] ?? stored["ca_bundle"]
    if let keyID = given["AWS_ACCESS_KEY_ID"], let secret = given["AWS_SECRET_ACCESS_KEY"] {
      credentials = Credentials(keyID: keyID, secret: secret, token: given["AWS_SESSION_TOKEN"])
    } else if let keyID = stored["aws_access_key_id"], let secret = stored["aws_secret_access_key"] {
      credentials = Credentials(keyID: keyID, secret: secret, token: stored["aws_session_token"])
    }
  }

  /// Takes from other settings what these leave open.
  package func completed(by other: S3Settings) -> S3Settings {
    var all = S3Settings(endpoint: endpoint ?? other.endpoint, region: region ?? other.region)
    (all.credentials, all.authorities) = (credentials ?? other.credentials, authorities ?? other.authorities)
    return all
  }

  private static func section(_ name: String, of text: String?) -> [String: String] {
    let blanks = CharacterSet.whitespaces.union(["\u{feff}"])
    var (values, isInside): ([String: String], Bool) = ([:], false)
    for line in (text ?? "").split(whereSeparator: \.isNewline).map({ $0.trimmingCharacters(in: blanks) }) {
      if line.hasPrefix("[") { isInside = line.dropFirst().prefix { $0 != "]" } == name }
      let pair = line.split(separator: "=", maxSplits: 1).map { $0.trimmingCharacters(in: blanks) }
      if isInside, pair.count == 2 { values[pair[0].lowercased()] = pair[1] }
    }
    return values
  }
}

/// A request that has failed for good. It holds no secret.
package struct S3Error: Error, CustomStringConvertible {
  /// The service's name for it, such as `NoSuchKey`; empty where no answer came.
  package var code: String
  package var description: String
}
