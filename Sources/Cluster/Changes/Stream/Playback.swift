import Coding
import Executor
import Keys
import Schema
import Sessions
import Values

/// Turns the sorted changes of a window into transactions.
struct Playback {
  private let window: Window
  private var next: Window.Record?

  init(of window: Window) async throws(SQLError) {
    self.window = window
    next = try await window.nextRecord()
  }

  /// - Parameter emit: returns whether more is wanted. That counts at the end of a transaction.
  /// - Returns: whether all was wanted.
  mutating func play(to emit: (StreamEvent) async throws(SQLError) -> Bool) async throws(SQLError) -> Bool {
    while let time = next?.place.time {
      guard var microsecond = window.microseconds[time.microseconds] else { throw Window.damage }
      while let first = next, first.place.time.microseconds == time.microseconds {
        let transaction = microsecond.begin(at: first.place, isLoneMessage: first.message?.isTransactional == false)
        var hasBegun = false
        while let place = next?.place, place.time.microseconds == time.microseconds,
          microsecond.isUsedUp || place.time == first.place.time && place.transaction == first.place.transaction
        {
          try await playNext { change throws(SQLError) in
            if !hasBegun { _ = try await emit(.begin(transaction)) }
            hasBegun = true
            let position = microsecond.takePosition()
            _ = try await emit(.change(change, at: transaction.isHidden ? transaction.end : position, in: transaction))
          }
        }
        if hasBegun, try await !emit(.commit(transaction)) { return false }
      }
    }
    return true
  }

  private mutating func take() async throws(SQLError) -> Window.Record? {
    exchange(&next, with: try await window.nextRecord())
  }

  /// Sends one change, or all updates of one place that change unique values.
  private mutating func playNext(_ send: (Change) async throws(SQLError) -> Void) async throws(SQLError) {
    guard let first = next else { return }
    guard first.phase == .move else {
      _ = try await take()
      if let message = first.message { return try await send(.message(message)) }
      return try await send(
        first.leaf?.change(old: first.old, new: first.new) ?? .truncate(window.truncated[first.place] ?? []))
    }
    var order = UpdateOrder(window.limits)
    while next?.phase == .move, next?.place == first.place, var move = try await take(), let leaf = move.leaf {
      if move.old == nil || move.new == nil {
        // A row's departure for another key lies right before its arrival.
        if move.new == nil, next?.old == nil, next?.subject == move.subject { move.new = try await take()?.new }
        // A row that follows its parent to another region keeps all its values.
        if leaf.root.isRegional, let old = move.old, let new = move.new, leaf.areAlike(old, new) { continue }
        let passed = try leaf.filtered(old: move.old, new: move.new)
        move.old = passed.old
        move.new = passed.new
      }
      if let old = move.old, let new = move.new {
        try await order.add(leaf, old: old, new: new)
      } else if let new = move.new {
        try await order.add(leaf, inserted: new)
      } else if let delete = leaf.change(old: move.old, new: nil) {
        try await send(delete)
      }
    }
    try await order.finish(emit: send)
  }
}
