import Values

extension SQLError {
  /// A value that breaks a rule of a domain, which is named by its id until the error reaches the session.
  /// - Parameter constraint: nil for NOT NULL.
  package static func domainViolation(of domain: UInt32, constraint: String?) -> SQLError {
    guard let constraint else {
      return SQLError(.notNullViolation, "domain \"#\(domain)\" does not allow null values")
    }
    var error = SQLError(
      .checkViolation, "value for domain \"#\(domain)\" violates check constraint \"\(constraint)\"")
    error.constraint = constraint
    return error
  }
}
