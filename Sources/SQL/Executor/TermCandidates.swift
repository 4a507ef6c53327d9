import Batches
import Expressions
import Values

/// The primary keys of distinct rows, and for each the number of a query's parts that it satisfies.
struct TermCandidates {
  private let types: [TypeKind]
  private var numbers: KeyIndex
  /// In the order of their numbers.
  private var keys: Batch
  private var counts: [Int32] = []
  /// A row that a part lists twice counts once.
  private var lastParts: [Int32] = []
  private var part: Int32 = 0

  init(_ types: [TypeKind]) {
    self.types = types
    numbers = KeyIndex(types: types, nulls: .isValue)
    var empty = BatchBuilder(types: types, places: Array(types.indices))
    keys = empty.finish()
  }

  var count: Int { counts.count }

  /// Counts one part for these rows, and makes candidates of those that are new.
  mutating func add(_ rows: [Batch]) {
    part += 1
    var all = keys.count > 0 ? [keys] : []
    for batch in rows where batch.count > 0 {
      var new: [Int32] = []
      for (row, number) in numbers.insert(batch.columns.compactMap { $0 }, rowCount: batch.count).enumerated() {
        if number == counts.count {
          new.append(Int32(row))
          counts.append(0)
          lastParts.append(0)
        }
        countPart(for: Int(number))
      }
      if !new.isEmpty { all.append(new.count == batch.count ? batch : batch.taking(new)) }
    }
    if !all.isEmpty { keys = .concatenating(all, types: types) }
  }

  /// Counts one part for those of these rows that are candidates.
  mutating func credit(_ rows: [Batch]) {
    part += 1
    for batch in rows where batch.count > 0 {
      for number in numbers.numbers(of: batch.columns.compactMap { $0 }, rowCount: batch.count) where number >= 0 {
        countPart(for: Int(number))
      }
    }
  }

  /// Those that satisfy at least so many parts.
  func reaching(_ needed: Int) -> Batch {
    keys.taking(counts.indices.compactMap { counts[$0] >= needed ? Int32($0) : nil })
  }

  private mutating func countPart(for number: Int) {
    guard lastParts[number] != part else { return }
    lastParts[number] = part
    counts[number] += 1
  }
}
