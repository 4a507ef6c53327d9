import PostgresClient

/// The commands that show what there is.
extension Shell {
  /// - Returns: false for a command that is none of them.
  func showCatalog(_ command: String, _ arguments: [String]) -> Bool {
    let letters = command.dropFirst().filter { $0 != "+" && $0 != "S" }
    let request = Listing.Request(
      arguments: arguments, database: target.database, isVerbose: command.contains("+"),
      showsSystem: command.contains("S"))
    do throws(PostgresError) {
      if letters == "d", let pattern = arguments.first {
        let relations = try RelationDescription.all(request, in: catalog())
        if relations.isEmpty { fail("Did not find any relation named \"\(pattern)\".") }
        for relation in relations { try show(relation) }
      } else {
        guard let listing = try Listing.named(letters, request) else { return false }
        try show(listing)
      }
    } catch {
      report(ofCommand: error)
    }
    return true
  }

  private func show(_ listing: Listing) throws(PostgresError) {
    let result = try catalog().result(listing.sql)
    if result.rows.isEmpty, let message = listing.whenEmpty { return Terminal.complain(message) }
    var layout = table
    layout.title = listing.title
    if !listing.hasCount { layout.footers = [] }
    Terminal.write(layout.text(result), encoding)
  }

  private func show(_ relation: RelationDescription) throws(PostgresError) {
    var layout = table
    (layout.title, layout.isExpanded) = (relation.title, false)
    layout.footers = try relation.footers()
    Terminal.write(layout.text(try relation.columns()), encoding)
  }
}
