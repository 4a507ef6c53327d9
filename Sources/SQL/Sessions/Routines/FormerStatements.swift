import Binder
import Keys
import Schema

/// The statements of a function that was compiled for an earlier catalog. Its next compiled form takes them over, and each of them
/// keeps its plans for as long as their basis holds.
struct FormerStatements {
  private let key: CompiledRoutine.Key
  /// The objects that the program comes from, as they were then.
  private let sources: [TableDescriptor?]
  /// The types of the statements' parameters and results name their rows by numbers in this list.
  private(set) var shapes: RowShapes
  let statements: [CachedStatement?]

  init(of routine: CompiledRoutine, _ key: CompiledRoutine.Key, compiledIn catalog: CatalogSnapshot) {
    self.key = key
    sources = key.sources(in: catalog)
    shapes = routine.shapes
    statements = routine.statements
  }

  /// Lets go of the earlier catalog.
  /// - Returns: nil where the function has changed.
  func carried(to catalog: CatalogSnapshot) -> FormerStatements? {
    for (old, new) in zip(sources, key.sources(in: catalog)) {
      guard let old, let new else {
        if old == nil, new == nil { continue }
        return nil
      }
      guard old.isUnchangedCopy(of: new) else { return nil }
    }
    var carried = self
    carried.shapes = shapes.with(catalog)
    for statement in statements { statement?.arguments?.shapes = carried.shapes }
    return carried
  }
}

extension CompiledRoutine.Key {
  /// The program of a trigger's condition or of a built-in function follows from the trigger, which its table holds.
  fileprivate func sources(in catalog: CatalogSnapshot) -> [TableDescriptor?] {
    [catalog.tables[id], trigger == nil ? nil : table.flatMap { catalog.tables[$0] }]
  }
}
