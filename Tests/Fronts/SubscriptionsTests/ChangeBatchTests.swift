import Subscriptions
import TestSupport
import Testing

@Suite("A batch of changes")
struct ChangeBatchTests {
  /// Rows of a key and two values. The first value may be unique, which is checked at the end of a statement.
  private struct Table {
    var rows: [[Field]: [Field]] = [:]
    var isUnique: Bool

    /// - Returns: whether the statement has kept the keys.
    mutating func apply(_ statement: [RowChange]) -> Bool {
      let found = statement.map { $0.kind == .insert ? $0.values : rows.removeValue(forKey: $0.key) }
      for (change, old) in zip(statement, found) where change.kind != .delete {
        guard let old else { continue }
        let new = zip(old, change.values).map { $1 == .unchanged ? $0 : $1 }
        guard rows.updateValue(new, forKey: change.newKey ?? change.key) == nil else { return false }
      }
      return !isUnique || Set(rows.values.map { $0[0] }).count == rows.count
    }
  }

  @Test("has the effect of its changes in their order", arguments: [false, true])
  func order(isUnique: Bool) {
    var random = Seed(7)
    func field() -> Field { .text([UInt8.random(in: 0..<6, using: &random)]) }
    var table = Table(isUnique: isUnique)
    for _ in 0..<500 {
      var (batched, batch) = (table, ChangeBatch(hasOtherKeys: isUnique))
      for _ in 0..<20 {
        let kind = [RowChange.Kind.insert, .update, .update, .delete].randomElement(using: &random) ?? .insert
        var change = RowChange(kind: kind, key: [field()], values: kind == .delete ? [] : [field(), field()])
        if kind == .update, !isUnique, Bool.random(using: &random) { change.values[0] = .unchanged }
        if kind == .update, field() == field() { change.newKey = [.text([change.key == [.text([0])] ? 1 : 0])] }
        var next = table
        guard next.apply([change]) else { continue }
        table = next
        batch.add(change)
      }
      for group in batch.groups {
        let isKept = batched.apply(group)
        #expect(isKept && Set(group.map(\.key)).count == group.count)
      }
      #expect(batched.rows == table.rows)
    }
  }

  @Test("writes a row once that is updated many times")
  func hotRow() {
    var batch = ChangeBatch(hasOtherKeys: false)
    for value in UInt8(0)..<100 { batch.add(RowChange(kind: .update, key: [.null], values: [.text([value])])) }
    #expect(batch.groups == [[RowChange(kind: .update, key: [.null], values: [.text([99])])]])
  }
}
