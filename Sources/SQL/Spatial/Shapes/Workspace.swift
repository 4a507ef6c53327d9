import Expressions
import Values

/// The memory of one call or conversion. Every reader and writer of shapes takes a workspace, and reserves in it before it allocates.
/// The node gets all of it back when the workspace ends.
final class Workspace {
  private let context: EvaluationContext?
  private var claim = MemoryClaim()
  private var byteCount = 0

  private static let bytesBetweenQuestions = 1 << 20

  init(_ context: EvaluationContext? = nil) { self.context = context }

  /// Work that keeps reserving is long, so this also asks whether to stop.
  /// - Throws: 53200 where the node lacks the memory, and 57014.
  func reserve(bytes: Int) throws(SQLError) {
    let step = byteCount / Self.bytesBetweenQuestions
    byteCount += bytes
    guard byteCount / Self.bytesBetweenQuestions > step else { return }
    try context?.checkCancellation()
    try claim.cover(byteCount)
  }

  /// For the pieces of a shape, with the two copies of them that a function may make.
  /// - Parameter parts: each point, line, ring and collection is one.
  func reserve(vertices: Int = 0, parts: Int = 0) throws(SQLError) {
    try reserve(bytes: 3 * MemoryLayout<Vertex>.stride * vertices + 224 * parts)
  }

  /// For a piece of a text, which is copied as it is joined with the others.
  func reserve(letters count: Int) throws(SQLError) { try reserve(bytes: 4 * count) }
}
