import CLibSSL

/// A certificate, key, token or rule that cannot be used. The text is for the operator, never for a stranger.
package struct SecurityError: Error, Equatable, CustomStringConvertible {
  package var description: String
  /// Whether a certificate was refused because none of the trusted authorities has issued it.
  package var isOfOtherAuthority = false

  package init(_ description: String) { self.description = description }

  /// Adds the reason that OpenSSL has noted on this thread.
  init(openSSL what: String) {
    let reason = ERR_reason_error_string(ERR_get_error()).map { ": \(String(cString: $0))" }
    ERR_clear_error()
    description = what + (reason ?? "")
  }

  /// - Parameter status: 1 or more for success, as OpenSSL's functions return it.
  static func require(_ status: CInt, _ what: @autoclosure () -> String) throws(SecurityError) {
    guard status > 0 else { throw SecurityError(openSSL: what()) }
  }
}
