import Operations
import Schema
import SessionState
import SystemCatalog
import Values

/// Keeps how a session names the objects of its catalog, and how it writes values with these names.
///
/// An application may set a role in every transaction, so the names under several roles stay.
final class KnownNames {
  /// What the names depend on, besides the catalog.
  struct Viewer: Equatable {
    var role: RoleID
    var sessionRole: RoleID
    var path: [String]
    var temporarySchema: String?
  }

  let snapshot = SessionSnapshot()
  private let facts: SessionFacts
  private let dataPlane: any DataPlane
  /// All are of one catalog. The newest come last.
  private var known: [(viewer: Viewer, names: CatalogNames)] = []
  private var lastFormat: Format?

  /// A class, so that a caller can lend the settings without a copy.
  final class Format {
    fileprivate let catalog: CatalogSnapshot
    fileprivate let changeCount: Int
    fileprivate let temporarySchema: String?
    let value: FormatSettings

    init(_ value: FormatSettings, in catalog: CatalogSnapshot, changeCount: Int, temporarySchema: String?) {
      self.value = value
      self.catalog = catalog
      self.changeCount = changeCount
      self.temporarySchema = temporarySchema
    }
  }

  private static let viewersMax = 4

  init(_ facts: SessionFacts, _ dataPlane: any DataPlane) {
    self.facts = facts
    self.dataPlane = dataPlane
  }

  func names(in catalog: CatalogSnapshot, for viewer: Viewer) -> CatalogNames {
    if known.first?.names.catalog !== catalog { known = [] }
    if let place = known.firstIndex(where: { $0.viewer == viewer }) { return known[place].names }
    let names = CatalogNames(
      catalog: catalog,
      searchPath: facts.searchPath(viewer.path, of: viewer.role, temporarySchema: viewer.temporarySchema, in: catalog),
      facts: facts, roles: (viewer.role, viewer.sessionRole)
    ) { [dataPlane, facts] in ServerCatalog.databases(dataPlane, facts) }
    known = known.suffix(Self.viewersMax - 1) + [(viewer, names)]
    return names
  }

  /// - Parameters:
  ///   - changeCount: that of the session's settings.
  ///   - make: runs where one of the other arguments has changed.
  func format(in catalog: CatalogSnapshot, changeCount: Int, temporarySchema: String?, _ make: () -> FormatSettings)
    -> Format
  {
    if let last = lastFormat, last.catalog === catalog, last.changeCount == changeCount,
      last.temporarySchema == temporarySchema
    {
      return last
    }
    let format = Format(make(), in: catalog, changeCount: changeCount, temporarySchema: temporarySchema)
    lastFormat = format
    return format
  }
}
