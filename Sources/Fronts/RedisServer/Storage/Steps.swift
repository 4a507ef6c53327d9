import Keys
import Values

/// Lets a command that has run out of rows start again without repeating its long work.
///
/// A command is a plain function. Where a transaction has to fetch rows or write changes, the command throws, and then runs again
/// from its start. Its loops keep their state here, and go on where they were. For that a command obeys three rules:
/// it writes nothing before or between its loops, a step reads before it changes its state, and a step draws no random number.
final class Steps {
  private final class Loop<State> {
    var state: State
    var isOver = false
    init(_ state: State) { self.state = state }
  }

  private struct Walk<State> {
    var state: State
    var query: PageQuery
  }

  private let source: any KeyRowSource
  private let buffer: RowBuffer
  private var loops: [AnyObject] = []
  private var loopCount = 0
  /// Behind the changes of all finished steps.
  private var mark = RowBuffer.Mark()

  init(over source: any KeyRowSource, _ buffer: RowBuffer) { (self.source, self.buffer) = (source, buffer) }

  func beginCommand() {
    loops.removeAll()
    (loopCount, mark) = (0, buffer.mark)
  }

  /// Undoes what the command has changed since its last step.
  func rewind() {
    buffer.rollBack(to: mark)
    loopCount = 0
  }

  func bufferWasEmptied() { mark = buffer.mark }

  /// Calls `step` until it returns false.
  func loop<State>(_ initial: State, _ step: (inout State) throws -> Bool) throws -> State {
    if loopCount == loops.count { loops.append(Loop(initial)) }
    guard let loop = loops[loopCount] as? Loop<State> else {
      throw SQLError(.internalError, "a command has taken another course when it ran again")
    }
    loopCount += 1
    while !loop.isOver {
      loop.isOver = try !step(&loop.state)
      mark = buffer.mark
      try source.stepEnded(changedBytes: buffer.byteCount)
    }
    return loop.state
  }

  /// Work that is done once, however often the command starts.
  func once<Value>(_ work: () throws -> [Value]) throws -> [Value] {
    try loop([Value]()) { result in
      result = try work()
      return false
    }
  }

  /// Holds bytes in a step of its own, before a computation over them. A large one then runs on a thread, and not on an event loop.
  func reserve(bytes: Int) throws {
    try loop(()) { _ in
      try source.hold(bytes: bytes)
      return false
    }
  }

  /// Calls `body` for some numbers, a few thousand in a step. The body only writes.
  func each(of numbers: Range<Int>, _ body: (Int) throws -> Void) throws {
    _ = try loop(numbers) { rest in
      for number in rest.prefix(2_000) { try body(number) }
      rest = rest.dropFirst(2_000)
      return !rest.isEmpty
    }
  }

  /// Hands the rows of a range to `take`, page by page, until that returns false. It may write, and must not read.
  /// - Parameter skipsMembers: a page that ends within a collection is followed by the rows behind the collection.
  func walk<State>(
    _ query: PageQuery, skipsMembers: Bool = false, _ initial: State, _ take: (inout State, Row) throws -> Bool
  ) throws -> State {
    try loop(Walk(state: initial, query: query)) { walk in
      guard let front = walk.query.front else { return false }
      let page = try source.page(front)
      let (rows, rest) = try buffer.merging(page, of: front)
      for row in rows where try !take(&walk.state, row) { return false }
      guard let rest else {
        walk.query.range.lower = front.range.upper
        return front.parts != nil
      }
      if front.isBackward { walk.query.range.upper = rest.upper } else { walk.query.range.lower = rest.lower }
      walk.query.limit = min(walk.query.limit, 1 << 20) * 4
      if skipsMembers, let last = page.rows.last, let generation = last.integer(.generation), generation != 0 {
        walk.query.range.lower = try query.table.range(of: last.bytes(.key), generation: generation).upper
        walk.query.limit = 64
      }
      return true
    }.state
  }
}
