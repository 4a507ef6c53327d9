import Coding
import Expressions
import Keys
import Schema
import Values

extension MemoryDataPlane {
  /// Where an index does not have just the entries that its table's rows ask for, in words; the definition of what an
  /// index is. One that is being built may lack some.
  func indexFaults() -> [String] {
    let (catalog, rows) = state.withLock { ($0.catalog, $0.rows) }
    func bytes(_ entry: Row) -> [UInt8] {
      var writer = ByteWriter()
      for value in entry { writer.write(value) }
      return writer.bytes
    }
    var faults: [String] = []
    for table in catalog.tables.values.sorted(by: { $0.id < $1.id }) {
      for index in table.indexes where index.state.isReadable {
        guard let relation = catalog.tables[index.relation] else {
          faults.append("\(index.name) has no relation")
          continue
        }
        var models = IndexModels()
        var stored = Array((rows[relation.storage] ?? [:]).values)
        if let method = index.nearest {
          let parts = stored.filter { IndexModels.isPart($0, in: index) }
          stored.removeAll { IndexModels.isPart($0, in: index) }
          // The models of these tests fit one entry.
          for number in table.partitions(in: index) {
            let part = parts.first { number == 0 || $0[0].isIdentical(to: .int2(number)) }
            models.set(try? method.model(from: part?.last?.byteArray() ?? []), ofPartition: number)
          }
        }
        let maker = IndexEntries(of: index, on: table)
        let expected = (rows[table.storage] ?? [:]).values.flatMap { (try? maker.entries(for: $0, by: models)) ?? [] }
          .map(bytes)
        let entries = stored.map(bytes)
        if expected.count != entries.count || Set(expected) != Set(entries) {
          faults.append("\(index.name) has \(entries.count) entries for \(expected.count) rows, or other ones")
        }
      }
    }
    for relation in catalog.tables.values {
      guard let base = relation.indexedTable else { continue }
      if catalog.tables[base]?.index(relation: relation.id) == nil { faults.append("\(relation.name) has no table") }
    }
    return faults
  }
}
