import Keys
import Plan
import Schema
import Synchronization
import Values

/// The values that one statement has generated for the keys of regional tables, and has not stored yet.
final class GeneratedValues: Sendable {
  struct Value: Hashable {
    var index: TableID
    var value: GroupKey
    var isRandom: Bool

    init(of key: GeneratedKey, in row: Row) {
      index = key.index
      isRandom = key.sequence == nil
      value = GroupKey([row[key.position]])
    }
  }

  private let values = Mutex<Set<Value>>([])

  /// The values of skipped rows stay. One that it has forgotten counts as supplied by the client.
  private static let countMax = 100_000

  /// - Parameter sources: of the row's columns.
  func note(_ row: Row, madeFrom sources: [ColumnSource], for keys: [GeneratedKey]) {
    for key in keys {
      switch sources[key.position] {
      case .sequence(let sequence) where sequence == key.sequence: break
      case .value(let value) where value.isRandomUUID: break
      default: continue
      }
      values.withLock { values in
        if values.count >= Self.countMax { values = [] }
        values.insert(Value(of: key, in: row))
      }
    }
  }

  func contains(_ value: Value) -> Bool { values.withLock { $0.contains(value) } }

  /// Call it when a trigger has written to the table. It may have stored a row with one of these values, and raised no mark for it.
  func forgetRandomValues() { values.withLock { $0 = $0.filter { !$0.isRandom } } }

  /// A second row with one of these values has not got it from the server.
  func remove(_ stored: Set<Value>) { values.withLock { $0.subtract(stored) } }
}
