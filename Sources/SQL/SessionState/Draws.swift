import Coding
import Keys
import Synchronization

/// A value that a statement has taken from outside of its transaction.
package struct Draw: Hashable, Sendable {
  package enum Source: Hashable, Sendable {
    /// Also any other value that only the order of the calls identifies.
    case random
    case clock
    case sequence(TableID)
  }

  package var source: Source
  package var value: Int64
}

extension Draw: Record {
  package static var blank: Self { Self(source: .random, value: 0) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    var (tag, sequence): (UInt64, TableID) =
      switch source {
      case .random: (0, TableID(0))
      case .clock: (1, TableID(0))
      case .sequence(let id): (2, id)
      }
    try coder.varint(&tag, in: 0...2)
    if tag == 2 { try coder.field(&sequence) }
    try coder.field(&value)
    source = tag == 0 ? .random : tag == 1 ? .clock : .sequence(sequence)
  }
}

/// Records what the statements of a transaction draw, and gives them the same values when they are replayed. Any thread may draw.
///
/// A replay that asks for more than was recorded gets new values. Its answers then show whether the client could tell.
package final class Draws: Sendable {
  private struct State {
    var taken: [Draw] = []
    /// Set during a replay. The next value of each source is the last one.
    var repeated: [Draw.Source: [Int64]]?

    mutating func note(_ value: Int64, of source: Draw.Source) {
      if taken.count < Draws.countMax { taken.append(Draw(source: source, value: value)) }
    }

    mutating func putBack(_ draws: ArraySlice<Draw>) {
      for draw in draws.reversed() { repeated?[draw.source, default: []].append(draw.value) }
    }
  }

  /// It records no later ones.
  package static let countMax = 100_000

  private let isOn = Atomic(false)
  private let state = Mutex(State())

  package init() {}

  package var count: Int { isOn.load(ordering: .relaxed) ? state.withLock { $0.taken.count } : 0 }

  /// A statement must not leave volatile values to the tablets then.
  package var isRecording: Bool { isOn.load(ordering: .relaxed) }

  package var repeats: Bool { isOn.load(ordering: .relaxed) && state.withLock { $0.repeated != nil } }

  package var all: [Draw] { state.withLock { $0.taken } }

  // MARK: Recording

  /// Records from now on, behind some earlier ones.
  package func begin(after earlier: ArraySlice<Draw>? = nil) {
    isOn.store(true, ordering: .relaxed)
    if let earlier { state.withLock { $0 = State(taken: Array(earlier)) } }
  }

  /// Forgets all.
  package func end() {
    guard isOn.exchange(false, ordering: .relaxed) else { return }
    state.withLock { state in
      if !state.taken.isEmpty { state.taken.removeAll(keepingCapacity: state.taken.count <= 256) }
      state.repeated = nil
    }
  }

  /// Forgets all, and gives these values to the next statement.
  package func `repeat`(_ draws: ArraySlice<Draw>) {
    state.withLock { state in
      state = State(repeated: [:])
      state.putBack(draws)
    }
  }

  /// A statement runs again, and its client hears only of the new attempt.
  package func rollBack(to count: Int) {
    state.withLock { state in
      guard count < state.taken.count else { return }
      state.putBack(state.taken[count...])
      state.taken.removeSubrange(count...)
    }
  }

  /// Those of a statement that another node has run.
  package func add(_ draws: [Draw]) {
    guard !draws.isEmpty, isOn.load(ordering: .relaxed) else { return }
    state.withLock { state in for draw in draws { state.note(draw.value, of: draw.source) } }
  }

  // MARK: Drawing

  package func next(from source: Draw.Source, _ new: () -> Int64) -> Int64 {
    guard isOn.load(ordering: .relaxed) else { return new() }
    return state.withLock { state in
      let value = state.repeated?[source]?.popLast() ?? new()
      state.note(value, of: source)
      return value
    }
  }

  /// At most so many values of a sequence that a replay has to repeat. The caller takes the rest from the sequence, and notes them all.
  package func repeated(_ count: Int, of sequence: TableID) -> [Int64] {
    guard isOn.load(ordering: .relaxed) else { return [] }
    return state.withLock { state in
      var values: [Int64] = []
      while values.count < count, let value = state.repeated?[.sequence(sequence)]?.popLast() { values.append(value) }
      return values
    }
  }

  package func note(_ values: [Int64], of sequence: TableID) {
    guard isOn.load(ordering: .relaxed) else { return }
    state.withLock { state in for value in values { state.note(value, of: .sequence(sequence)) } }
  }
}
