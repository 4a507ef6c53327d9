import Expressions
import Keys
import Schema
import TestSupport
import Testing
import Values

@Suite("The objects of a catalog")
struct ObjectTableTests {
  @Test("Tags and differences agree with a plain dictionary, and copies stay as they were", arguments: Seed.sample(4))
  func agreesWithDictionary(seed: Seed) {
    var random = seed
    var (table, plain): (ObjectTable, [TableID: TableDescriptor]) = ([:], [:])
    for round in 0..<30 {
      let (earlier, earlierIDs) = (table, plain.keys.sorted())
      var touched: Set<TableID> = []
      for _ in 0..<20 {
        let id = TableID(UInt32.random(in: 1...600, using: &random))
        var object = Make.table([.int4], id: id.rawValue)
        (object.schema, object.name) = ("s\(Int.random(in: 0..<3, using: &random))", "t\(round)")
        let isRemoval = plain[id] != nil && !touched.contains(id) && Bool.random(using: &random)
        (table[id], plain[id]) = isRemoval ? (nil, nil) : (object, object)
        touched.insert(id)
      }
      #expect(Set(table.ids(changedSince: earlier)) == touched, "\(seed)")
      #expect(earlier.values.map(\.id).sorted() == earlierIDs && table.count == plain.count, "\(seed)")
      for schema in ["s0", "s1", "s2"] {
        let members = plain.values.filter { $0.schema == schema }
        #expect(table.ids(.member(of: schema)) == members.map(\.id).sorted(), "\(seed)")
        let named = members.filter { $0.name == "t0" }.map(\.id).sorted()
        #expect(table.ids(.name(.init(schema: schema, name: "t0"))) == named, "\(seed)")
      }
    }
  }

  @Test("A version with more columns or indexes reads alike; one that takes away or changes what a plan uses does not")
  func readsAlike() {
    func index(_ relation: UInt32, _ state: IndexState) -> IndexDescriptor {
      let key = IndexKey(expression: .column(1, .int4), sql: "b", isDescending: false)
      return IndexDescriptor(
        relation: TableID(relation), name: "i\(relation)", isUnique: false, keys: [key], state: state)
    }
    var table = Make.table([.int4, .int4], id: 7)
    table.indexes = [index(8, .ready), index(9, .writeOnly)]
    func readsAlike(after change: (inout TableDescriptor) -> Void) -> Bool {
      var later = table
      later.version += 1
      change(&later)
      return table.readsAlike(in: later)
    }
    let column = ColumnDescriptor(id: 3, name: "more", type: .text, isNotNull: false, defaultValue: nil)
    #expect(readsAlike { $0.columns.append(column) })
    #expect(readsAlike { $0.indexes = [index(8, .ready), index(9, .ready), index(10, .deleteOnly)] })
    #expect(!readsAlike { $0.indexes[0].state = .dropping })
    #expect(!readsAlike { $0.columns[1].isHidden = true })
    #expect(!readsAlike { $0.columns[1].type = .int8 })
    #expect(!readsAlike { $0.storage = StorageID(table: 99) })
    #expect(!readsAlike { $0.traits.hasRowSecurity = true })
  }

  @Test("A read goes on beyond a dropped column only as of an earlier time, and beyond another type never")
  func laterReads() {
    var versions = [Make.table([.int4, .int4], id: 7)]
    var revisions = Revisions()
    func change(at microseconds: UInt64, _ change: (inout TableDescriptor) -> Void) {
      let (old, time) = (versions[versions.count - 1], HybridTime(microseconds: microseconds))
      var new = old
      new.version += 1
      change(&new)
      revisions.note(.init(version: microseconds, time: time), of: old.id, from: old, to: new, committed: time)
      versions.append(new)
    }
    func goesOn(from place: Int, asOf microseconds: UInt64) -> Bool {
      let tables = ObjectTable(versions.suffix(1))
      let catalog = CatalogSnapshot(version: 1, tables: tables, tablets: [:], nodes: [:], revisions: revisions)
      return catalog.continuation(of: versions[place], at: HybridTime(microseconds: microseconds)) != nil
    }
    change(at: 10) { $0.columns[1].isHidden = true }
    change(at: 20) { $0.isFrozen = true }
    #expect(goesOn(from: 0, asOf: 9) && !goesOn(from: 0, asOf: 10) && goesOn(from: 1, asOf: 25))
    change(at: 30) { $0.columns[1].missingValue = .int4(1) }
    #expect(!goesOn(from: 0, asOf: 9) && !goesOn(from: 2, asOf: 25) && goesOn(from: 3, asOf: 35))
    change(at: 40) { $0.columns[1].type = .int8 }
    #expect(!goesOn(from: 3, asOf: 35))
  }
}
