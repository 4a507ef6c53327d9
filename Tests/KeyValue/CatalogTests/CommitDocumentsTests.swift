import Catalog
import Keys
import MVCC
import Schema
import Testing

@Suite("The documents of a commit that are made ahead")
struct CommitDocumentsTests {
  private func documents(at time: HybridTime, name: String = "t") -> [DocumentWrite] {
    var table = TableDescriptor(.schema, schema: "", name: name)
    table.readableFrom = time
    let records: [CatalogRecord] = [
      .version(7), .table(table), .retired(RetiredRelation(table, until: time, partitions: [])),
    ]
    return records.map { DocumentWrite(documentKey: $0.key.encoded, packedRow: $0.value) }
  }

  @Test("are those that would be made at the commit's time")
  func sameDocuments() throws {
    let prepared = try #require(CommitDocuments(about: HybridTime(microseconds: 1_000)) { documents(at: $0) })
    let time = HybridTime(microseconds: 1_700_000_000_000_000)
    #expect(prepared.at(time) == documents(at: time))
  }

  @Test("are refused where more than the time depends on it")
  func otherDifferences() {
    #expect(CommitDocuments(about: HybridTime(rawValue: 2)) { documents(at: $0, name: "t\($0.rawValue % 2)") } == nil)
  }
}
