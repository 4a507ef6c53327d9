import Encodings
import Foundation

/// The settings of AWS's own tools: the environment's variables, and behind them one profile of the two files.
struct Profile {
  private let given: [String: String]
  private let stored: [String: String]

  /// - Parameter read: the text of a file; nil where there is none.
  init(environment: [String: String], read: (String) throws -> String?) rethrows {
    given = environment.filter { !$0.value.isEmpty }
    let (name, home) = (given["AWS_PROFILE"] ?? "default", given["HOME"] ?? "")
    let config = Self.section(
      name == "default" ? name : "profile \(name)", of: try read(given["AWS_CONFIG_FILE"] ?? "\(home)/.aws/config"))
    let keys = Self.section(name, of: try read(given["AWS_SHARED_CREDENTIALS_FILE"] ?? "\(home)/.aws/credentials"))
    stored = config.merging(keys) { $1 }
  }

  func value(_ setting: String, or variables: String...) -> String? {
    variables.compactMap { given[$0] }.first ?? stored[setting]
  }

  var region: String? { value("region", or: "AWS_REGION", "AWS_DEFAULT_REGION") }

  /// The credentials that are written out.
  var keys: S3Settings.Credentials? {
    if let keyID = given["AWS_ACCESS_KEY_ID"], let secret = given["AWS_SECRET_ACCESS_KEY"] {
      return S3Settings.Credentials(keyID: keyID, secret: secret, token: given["AWS_SESSION_TOKEN"])
    }
    guard let keyID = stored["aws_access_key_id"], let secret = stored["aws_secret_access_key"] else { return nil }
    return S3Settings.Credentials(keyID: keyID, secret: secret, token: stored["aws_session_token"])
  }

  private static func section(_ name: String, of text: String?) -> [String: String] {
    let text = String(decoding: (text ?? "").utf8.droppingByteOrderMark, as: UTF8.self)
    var (values, isInside): ([String: String], Bool) = ([:], false)
    for line in text.split(whereSeparator: \.isNewline).map({ $0.trimmingCharacters(in: .whitespaces) }) {
      if line.hasPrefix("[") { isInside = line.dropFirst().prefix { $0 != "]" } == name }
      let pair = line.split(separator: "=", maxSplits: 1).map { $0.trimmingCharacters(in: .whitespaces) }
      if isInside, pair.count == 2 { values[pair[0].lowercased()] = pair[1] }
    }
    return values
  }
}
