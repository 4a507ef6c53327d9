import Keys

/// A type that a definition names and that values do not carry: a domain or the row type of a relation, or an array of one.
package struct DeclaredType: Hashable, Sendable {
  package var id: TableID
  package var isArray: Bool

  package init(_ id: TableID, isArray: Bool = false) {
    self.id = id
    self.isArray = isArray
  }

  /// As stored SQL names it.
  package var mark: String { "\"#\(id.rawValue)\"" + (isArray ? "[]" : "") }
}
