import Values

/// The settings under `request.jwt.`, from which policies learn who a token's bearer is.
///
/// Many users share one role, so a session with a token must not change these. The lock is a setting itself, and so it also holds where
/// another node runs a statement of the session.
package enum TokenClaims {
  /// All claims, as a JSON object.
  package static let setting = "request.jwt.claims"
  static let lock = "request.jwt.verified"

  static func covers(_ key: String) -> Bool { key.utf8.starts(with: "request.jwt.".utf8) }

  static func refusal(toSet key: String) -> SQLError {
    SQLError(
      .insufficientPrivilege, "permission denied to set parameter \"\(key)\"",
      detail: "Only a token gives claims to its bearer, and to code that a bearer may have written.")
  }
}
