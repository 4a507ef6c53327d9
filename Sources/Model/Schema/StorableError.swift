import Keys
import PlacementRules
import Values

/// An error of work that no client waits for, in a form that may be stored: in a table, or in the node's log.
///
/// The texts of an error may quote any row that the work has read. So they stay only if the rules of all tables of its database allow
/// the places where they will lie. Code that stores an error takes this type, which only that test makes.
package struct StorableError: Error {
  package let state: SQLState
  package private(set) var message: String
  package let detail: String?
  package let hint: String?

  /// - Parameters:
  ///   - database: where the work ran, as `nameOfDatabase` has it in this catalog.
  ///   - tables: those that will have the error. One that is not known may lie anywhere.
  ///   - node: the one whose log will have it.
  package init(
    _ error: SQLError, of database: String?, for tables: [TableDescriptor?], loggedAt node: NodeID? = nil,
    in catalog: CatalogSnapshot
  ) {
    state = error.state
    let rules = catalog.confiningRules(in: database)
    let fitsLog = node.map { id in !rules.contains { catalog.nodes[id].map(\.place).map($0.forbids) ?? true } } ?? true
    let fitsTables = tables.allSatisfy { table in
      let own = table.flatMap { catalog.tablespaces[$0.tablespace]?.rule }
      guard let own, own.confines else { return rules.isEmpty }
      let places = catalog.nodes.values.map(\.place).filter { !own.forbids($0) }
      return !rules.contains { places.contains(where: $0.forbids) }
    }
    guard !fitsLog || !fitsTables else {
      message = error.message
      detail = error.detail
      hint = error.hint
      return
    }
    message = error.hasMessageWithoutValues ? error.message : "error \(error.state.code), whose message is withheld"
    detail = nil
    hint = error.hasMessageWithoutValues ? nil : "It may quote a row that a placement rule keeps elsewhere."
  }

  /// - Parameter subject: has no values of rows.
  package func about(_ subject: String) -> StorableError {
    var error = self
    error.message = "\(subject): \(message)"
    return error
  }
}

extension CatalogSnapshot {
  /// Those of the tables of one database.
  fileprivate func confiningRules(in database: String?) -> [PlacementRule] {
    guard hasConfiningRule else { return [] }
    let own = tables.values.lazy.filter { $0.isTable && $0.nameOfDatabase == database }
    return Array(Set(own.flatMap(rules(of:)).filter(\.confines)))
  }
}

extension SQLError {
  /// Whether its message names only objects, limits or the statement's own words. Its detail may still have values.
  fileprivate var hasMessageWithoutValues: Bool {
    if isRaised { return false }
    // A function may have built its statement from values.
    if state.code.hasPrefix("42") { return position != nil && context == nil }
    // Other classes may name a role or an object that a row's value has chosen.
    return ["08", "23", "25", "40", "53", "57"].contains(state.code.prefix(2))
  }
}
