import Binder
import Keys
import Schema
import Values

/// What becomes of the members of publications when their tables change.
extension CatalogSnapshot {
  /// The members that name a column of a table or of its partitions, each also as messages name it.
  func members(reading column: String, of table: TableDescriptor) -> [(id: TableID, shown: String)] {
    ([table] + partitions(of: table)).flatMap { object in
      members(naming: object.id).compactMap { member -> (id: TableID, shown: String)? in
        guard let own = member.publicationMember, own.reads(column), let publication = tables[own.publication] else {
          return nil
        }
        return (member.id, "publication of \(object.shownKind) in \(publication.shownKind)")
      }
    }
  }
}

extension SchemaChanges {
  func renameInPublications(_ name: String, of table: TableDescriptor, to new: String) async throws(SQLError) {
    for (id, _) in catalog.members(reading: name, of: table) {
      try await redefine(member: id) { member in
        member.columns = member.columns?.map { $0 == name ? new : $0 }
        member.filterColumns = member.filterColumns.map { $0 == name ? new : $0 }
        member.filter = member.filter.map { StoredExpression.renaming(name, to: new, in: $0) }
      }
    }
  }

  func passOnPublications(of table: TableID, to successor: TableID) async throws(SQLError) {
    for member in catalog.members(naming: table) { try await redefine(member: member.id) { $0.object = successor } }
  }

  private func redefine(member id: TableID, _ change: (inout PublicationMember) -> Void) async throws(SQLError) {
    try await redefine(id) { object in
      guard let name = object.auxiliary?.name, var member = object.publicationMember else { return }
      change(&member)
      object.kind = .auxiliary(
        Auxiliary(name: name, .publicationMember(member), needs: [member.publication, member.object]))
    }
  }
}
