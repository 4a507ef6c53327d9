import Keys
import Storage
import Testing

@Suite("A store that is linked to the files of another one")
struct LinkTests {
  /// The versions that a store is to show, by key.
  private typealias Versions = [[UInt8]: [UInt8]]

  private static func key(_ number: Int, table: UInt8) -> [UInt8] {
    [0, 0, 0, table, 0, 0, 0, 0, UInt8(number >> 8), UInt8(number & 0xff)]
  }

  private static func version(_ number: Int, table: UInt8, at time: UInt64, writeID: UInt32 = 0) -> [UInt8] {
    VersionedKey.encode(document: key(number, table: table), time: HybridTime(rawValue: time), writeID: writeID)
  }

  private static func link(_ numbers: Range<Int>, of table: UInt8, to new: UInt8, at time: UInt64) -> Link {
    Link(
      range: KeyRange(lower: key(numbers.lowerBound, table: table), upper: key(numbers.upperBound, table: table)),
      prefix: Array(key(0, table: new).prefix(8)), sourceTime: HybridTime(rawValue: time),
      time: HybridTime(rawValue: time + 30))
  }

  /// What a copy would have, and a tombstone for each other document.
  private static func rows(of source: Versions, by link: Link) -> Versions {
    var rows: Versions = [:]
    // The oldest version of a document first.
    for (key, value) in source.sorted(by: { $1.key.lexicographicallyPrecedes($0.key) }) {
      guard let (document, time, _) = VersionedKey.split(key), link.range.contains(document) else { continue }
      let shown = VersionedKey.encode(document: link.prefix + document.dropFirst(8), time: link.time, writeID: 0)
      rows[shown] = time <= link.sourceTime ? value : rows[shown] ?? tombstone
    }
    return rows
  }

  private static func write(
    to store: any Store, _ model: inout Versions, tables: ClosedRange<UInt8>, times: Range<UInt64>,
    _ random: inout Seeded
  ) throws {
    for time in times {
      let pairs = (0..<6).map { writeID in
        // One document has many versions, so that cursors seek over them.
        let number = writeID == 0 ? 20 : Int.random(in: 0..<60, using: &random)
        let key = version(number, table: .random(in: tables, using: &random), at: time, writeID: UInt32(writeID))
        return (key, Int.random(in: 0..<3, using: &random) == 0 ? tombstone : row("\(time).\(writeID)"))
      }
      for (key, value) in pairs { model[key] = value }
      try store.put(pairs, at: time)
      if time.isMultiple(of: 16) { try store.flush() }
    }
  }

  private static func expect(_ store: any Store, shows model: Versions, table: UInt8, _ random: inout Seeded) throws {
    let all = model.map { Pair(key: $0.key, value: $0.value) }.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    func place() -> [UInt8] {
      let (number, table) = (
        Int.random(in: 0..<62, using: &random), table + 1 - [0, 1, 1, 1, 2].randomElement(using: &random)!
      )
      if Bool.random(using: &random) { return key(number, table: table) }
      return Bool.random(using: &random)
        ? all.randomElement(using: &random)!.key
        : version(number, table: table, at: .random(in: 0..<300, using: &random))
    }
    try #require(firstDifference(try store.contents(.regular, from: [0, 0, 0, 1]), all) == nil)
    for _ in 0..<20 {
      let bounds = [place(), place()].sorted { $0.lexicographicallyPrecedes($1) }
      let within = all.filter { KeyRange(lower: bounds[0], upper: bounds[1]).contains($0.key) }
      try #require(
        firstDifference(try store.contentsBackwards(.regular, from: bounds[0], to: bounds[1]).reversed(), within) == nil
      )
      var cursor = try store.cursor(.regular, lower: bounds[0], upper: bounds[1], pointPrefix: nil)
      var position = 0
      for _ in 0..<30 {
        let found = cursor.isValid ? Pair(key: cursor.key, value: cursor.value) : nil
        try #require(found == (within.indices.contains(position) ? within[position] : nil))
        let target = place()
        let first = within.firstIndex { !$0.key.lexicographicallyPrecedes(target) } ?? within.count
        switch Int.random(in: 0..<(found == nil ? 2 : 8), using: &random) {
        case 0: (position, _) = (first, try cursor.seek(to: target))
        case 1: (position, _) = (first - 1, try cursor.seek(before: target))
        case 2...4: (position, _) = (position + 1, try cursor.next())
        default: (position, _) = (position - 1, try cursor.previous())
        }
      }
    }
    var cursor = try store.documentCursor(.regular)
    for number in (0..<62).shuffled(using: &random) {
      let (document, time) = (key(number, table: table), UInt64.random(in: 60..<300, using: &random))
      let versions = all.filter { $0.key.starts(with: document) }
      try #require(try store.contents(.regular, of: document) == versions)
      try cursor.seek(toVersionOf: document, notAfter: HybridTime(rawValue: time))
      let found = cursor.isValid ? Pair(key: cursor.key, value: cursor.value) : nil
      try #require(found == versions.first { VersionedKey.split($0.key)!.time.rawValue <= time })
    }
  }

  @Test(
    "shows what a copy would, also behind another link, after a crash, and detached", arguments: EngineKind.allCases,
    1...4)
  func model(kind: EngineKind, seed: UInt64) throws {
    var random = Seeded(seed)
    let bench = try Bench(kind)
    var origin: Versions = [:]
    try Self.write(to: bench.store, &origin, tables: 4...6, times: 1..<60, &random)
    let (first, second) = (Self.link(5..<50, of: 5, to: 9, at: 40), Self.link(0..<45, of: 9, to: 2, at: 110))
    let paths = ["first", "second", "copy"].map { "\(bench.scratch.path)/\($0)" }
    try bench.engine.makeStore(at: paths[0], linkedTo: bench.store, by: first)
    var model = Self.rows(of: origin, by: first)
    try Self.write(to: bench.store, &origin, tables: 4...6, times: 60..<70, &random)
    bench.store.setHistoryCutoff(HybridTime(rawValue: 70))
    try bench.store.compact()

    var store = try bench.engine.openStore(at: paths[0], options: StoreOptions())
    try Self.expect(store, shows: model, table: 9, &random)
    try Self.write(to: store, &model, tables: 9...9, times: 100..<120, &random)
    try Self.expect(store, shows: model, table: 9, &random)
    try bench.engine.makeStore(at: paths[1], linkedTo: store, by: second)
    try store.checkpoint(to: paths[2])
    var (copied, nested) = (model, Self.rows(of: model, by: second))

    var open = try store.cursor(.regular, lower: [0, 0, 0, 1], upper: nil, pointPrefix: nil)
    try store.detach()
    var count = 0
    while open.isValid { (count, _) = (count + 1, try open.next()) }
    #expect(count == model.count && !store.isLinked)
    _ = consume open
    model = model.filter { $0.value != tombstone || VersionedKey.split($0.key)?.time != first.time }
    try Self.expect(store, shows: model, table: 9, &random)
    store.close()
    try bench.restart()
    for (path, table) in [(paths[0], UInt8(9)), (paths[1], 2), (paths[2], 9)] {
      store = try bench.engine.openStore(at: path, options: StoreOptions())
      #expect(store.isLinked == (path != paths[0]))
      if table == 2 { try Self.write(to: store, &nested, tables: 2...2, times: 200..<210, &random) }
      if path == paths[2] { try Self.write(to: store, &copied, tables: 9...9, times: 200..<210, &random) }
      try Self.expect(store, shows: table == 2 ? nested : path == paths[0] ? model : copied, table: table, &random)
      store.close()
      try bench.engine.destroyStore(at: path)
    }
    #expect(ScratchDirectory.names(in: bench.scratch.path).allSatisfy { $0 == "store" })
  }

  @Test("brings no deleted row back when its history is collected", arguments: EngineKind.allCases)
  func tombstones(kind: EngineKind) throws {
    let bench = try Bench(kind)
    try bench.store.put([(Self.version(1, table: 5, at: 10), row("old"))], at: 1)
    let path = bench.scratch.path + "/branch"
    try bench.engine.makeStore(at: path, linkedTo: bench.store, by: Self.link(0..<9, of: 5, to: 9, at: 20))
    let store = try bench.engine.openStore(at: path, options: StoreOptions())
    defer { store.close() }
    let deletion = Pair(key: Self.version(1, table: 9, at: 60), value: tombstone)
    try store.put([(deletion.key, deletion.value)], at: 2)
    store.setHistoryCutoff(HybridTime(rawValue: 100))
    // Of the twin's own files, this is a compaction of all.
    try store.compactIntents()
    #expect(try store.contents(.regular, from: [0, 0, 0, 1]).first == deletion)
    for _ in 0..<2 { try store.compact() }
    #expect(try store.contents(.regular, from: [0, 0, 0, 1]).isEmpty)
  }

  @Test("is damaged without the linked files", arguments: EngineKind.allCases)
  func missing(kind: EngineKind) throws {
    let bench = try Bench(kind)
    let path = bench.scratch.path + "/branch"
    try bench.engine.makeStore(at: path, linkedTo: bench.store, by: Self.link(0..<9, of: 5, to: 9, at: 20))
    try bench.engine.destroyStore(at: path + "/linked")
    #expect(throws: StorageError.missing(path + "/linked")) {
      try bench.engine.openStore(at: path, options: StoreOptions())
    }
  }
}
