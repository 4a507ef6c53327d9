import Expressions
import Keys
import MVCC
import Schema
import Tablet
import Values

/// Finds the keys of the rows of a selection that pass a filter, as of a time.
struct KeySearch {
  let reader: RowReader
  let time: HybridTime
  let context: EvaluationContext
  let limits: MutationLimits
  /// The search ends with so many keys.
  let countMax: Int

  func keys(_ selection: KeySelection, _ condition: Expression?) throws(MVCCError) -> FoundKeys {
    let filter = condition.map { CompiledExpression(condition: $0) }
    let columns = condition?.columnsUsed.sorted() ?? []
    var row = Row(nulls: reader.codec.columnCount)
    var found: [[UInt8]] = []
    var rest: [KeyRange] = []
    switch selection {
    case .points(let keys):
      try reader.requireHistory(at: time)
      var cursor = try reader.documentCursor()
      for key in keys where found.count < countMax {
        guard try reader.get(key, by: &cursor, at: time, columns: columns, into: &row) else { continue }
        if try passes(row, filter) { found.append(key) }
      }
    case .ranges(let ranges):
      try reader.requireHistory(at: time)
      for range in ranges where !range.isEmpty {
        if found.count >= countMax {
          rest.append(range)
          continue
        }
        var scan = try RowScan(reader.store, range, at: time, overlay: reader.overlay)
        var isRow = try scan.next()
        while isRow, found.count < countMax {
          if filter != nil { try scan.unpack(reader.codec, columns: columns, into: &row) }
          if try passes(row, filter) { found.append(scan.documentKey) }
          guard found.count <= limits.writesMax else { throw .statement(limits.error) }
          isRow = try scan.next()
        }
        if isRow, let last = found.last, let behind = KeyRange.successor(ofPrefix: last) {
          rest.append(KeyRange(lower: behind, upper: range.upper))
        }
      }
    }
    return FoundKeys(keys: found, rest: rest)
  }

  private func passes(_ row: Row, _ filter: CompiledExpression?) throws(MVCCError) -> Bool {
    guard let filter else { return true }
    return try MutationRun.checking { () throws(SQLError) in try filter.isTrue(row, context) }
  }
}
