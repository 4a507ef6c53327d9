/// The header `Prefer` (RFC 7240), with PostgREST's preferences.
package struct Preferences: Sendable {
  package enum Resolution: Hashable, Sendable { case merge, ignore }

  package private(set) var wantsRows = false
  /// A planned or estimated count is exact, too.
  package private(set) var counts = false
  package private(set) var timeZone: String?
  package private(set) var affectedMax: Int?
  private(set) var resolution: Resolution?
  private(set) var usesDefaults = false
  /// For the header `Preference-Applied`.
  package private(set) var applied: [String] = []

  package init() {}

  /// - Parameter headers: the values of all headers of that name.
  package init(_ headers: [String]) throws(RestError) {
    var unknown: [String] = []
    for part in headers.flatMap({ $0.split(separator: ",") }) {
      let item = part.filter { $0 != " " && $0 != "\t" }
      // Of several values for one preference, the first counts.
      if applied.contains(where: { $0.prefix { $0 != "=" } == item.prefix { $0 != "=" } }) { continue }
      if try take(item) { applied.append(item) } else if !item.isEmpty { unknown.append(item) }
    }
    guard applied.contains("handling=strict"), !unknown.isEmpty else { return }
    throw RestError(
      400, "PGRST122", "Invalid preferences given with handling=strict",
      details: "Invalid preferences: \(unknown.joined(separator: ", "))")
  }

  /// - Returns: false for an unknown preference, which the RFC has a server pass over.
  private mutating func take(_ item: String) throws(RestError) -> Bool {
    let parts = item.split(separator: "=", maxSplits: 1).map(String.init)
    guard parts.count == 2 else { return false }
    switch (parts[0], parts[1]) {
    case ("return", "representation"): wantsRows = true
    case ("count", "exact"), ("count", "planned"), ("count", "estimated"): counts = true
    case ("resolution", "merge-duplicates"): resolution = .merge
    case ("resolution", "ignore-duplicates"): resolution = .ignore
    case ("missing", "default"): usesDefaults = true
    case ("tx", "rollback"):
      // The caller would keep a function's answer, and undo what the function has charged or counted for it.
      throw .unsupported(item, hint: "Try a write in a branch of the database, or in a transaction of SQL.")
    case ("timezone", let name): timeZone = name
    case ("max-affected", let text):
      guard let count = Int(text), count >= 0 else { throw RestError(400, "PGRST122", "max-affected must be a count") }
      affectedMax = count
    case ("return", "minimal"), ("missing", "null"), ("tx", "commit"), ("handling", "strict"), ("handling", "lenient"):
      break
    case ("return", "headers-only"): throw .unsupported(item, hint: "Use return=representation with select.")
    default: return false
    }
    return true
  }
}
