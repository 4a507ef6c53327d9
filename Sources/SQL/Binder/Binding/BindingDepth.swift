import Plan
import Synchronization
import Syntax
import Values

/// Bounds how deep a plan gets, and with it every recursion over the plan.
///
/// The parser bounds one text. A plan is deeper than that: it holds the views, functions and tables of WITH that it reads.
final class BindingDepth: Sendable {
  private static let levelsMax = 2_500
  /// Half of a thread's stack. What a level takes depends on the build and on the kind of node, so binding measures it, too.
  private static let stackBytesMax = 16 << 20
  static let levelsOfQuery = 2
  /// Nested expressions that are bound twice would take exponential time.
  private static let rewindsMax = 5_000

  private struct State {
    var level = 0
    var deepest = 0
    var rewindCount = 0
    /// An address in the stack at the first level.
    var stackStart = 0
    /// The levels of each table of WITH.
    var heights: [ObjectIdentifier: Int] = [:]
  }
  private let state = Mutex(State())

  /// - Throws: 54001, and then there is nothing to leave.
  func enter(_ levels: Int) throws(SQLError) {
    let fits = state.withLock { state in
      var marker = 0
      let address = withUnsafeMutablePointer(to: &marker) { Int(bitPattern: $0) }
      if state.level == 0 { state.stackStart = address }
      guard state.level + levels <= Self.levelsMax, state.stackStart - address <= Self.stackBytesMax else {
        return false
      }
      state.level += levels
      state.deepest = max(state.deepest, state.level)
      return true
    }
    guard fits else { throw Nesting.tooDeep }
  }

  func leave(_ levels: Int) { state.withLock { $0.level -= levels } }

  /// Counts an expression that is bound again.
  func rewind() throws(SQLError) {
    let count = state.withLock { state in
      state.rewindCount += 1
      return state.rewindCount
    }
    guard count <= Self.rewindsMax else { throw Nesting.tooDeep }
  }

  /// Binds a table of WITH, and keeps its depth for the places that read it.
  func measuring(_ bind: () throws(SQLError) -> CommonTable) throws(SQLError) -> CommonTable {
    let before = state.withLock { state in
      defer { state.deepest = state.level }
      return state.deepest
    }
    let table = try bind()
    state.withLock { state in
      state.heights[ObjectIdentifier(table)] = state.deepest - state.level
      state.deepest = max(state.deepest, before)
    }
    return table
  }

  func read(_ table: CommonTable) throws(SQLError) {
    let height = state.withLock { $0.heights[ObjectIdentifier(table)] ?? 0 }
    try enter(height)
    leave(height)
  }
}
