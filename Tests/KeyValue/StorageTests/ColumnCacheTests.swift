import Keys
import Storage
import Testing

/// Which spans get columns, and what they know of writes. A span of these tests loses its columns at the fourth change.
@Suite struct ColumnCacheTests {
  private final class Columns: Sendable {}

  private let engine = MemoryStorageEngine()
  private let store: any Store
  private var cache: ColumnCache.Part { store.rows.columns }

  init() throws { store = try engine.openStore(at: "t", options: StoreOptions()) }

  private func key(_ number: UInt8) -> [UInt8] { [0, 0, 64, 0, number] }
  private func range(_ numbers: Range<UInt8>) -> Keys.KeyRange {
    Keys.KeyRange(lower: key(numbers.lowerBound), upper: key(numbers.upperBound))
  }

  private func write(_ numbers: [UInt8]) throws {
    var batch = WriteBatch()
    for number in numbers { batch.putVersion(.regular, of: key(number), time: .max, writeID: 0, row: [1]) }
    let index = (store.appliedFrontier?.index ?? 0) + 1
    try store.write(batch, frontier: Frontier(index: index, term: 1, hybridTime: .zero))
  }

  @discardableResult
  private func keep(_ numbers: Range<UInt8>, bytes: Int = 100, at time: UInt64, meanwhile: [UInt8] = []) throws -> Bool
  {
    let watch = cache.watch(range(numbers))
    defer { cache.end(watch) }
    try write(meanwhile)
    let contents = ColumnCache.Contents(Columns(), byteCount: bytes, since: HybridTime(microseconds: time))
    return cache.keep(contents, of: range(numbers), newer: [], under: watch)
  }

  private func way(from number: UInt8, at time: UInt64) -> String {
    let stretch = cache.stretch(from: key(number), at: HybridTime(microseconds: time))
    let end = stretch.upper?.last.map { " to \($0)" } ?? ""
    switch stretch.way {
    case .first: return "first\(end)"
    case .stored: return "stored\(end)"
    case .making: return cache.makeRoom(for: stretch) ? "making\(end)" : "no room"
    case .cached(_, let changed, _): return "cached\(end) but \(changed.compactMap(\.last))"
    }
  }

  @Test("The second scan makes columns, and they serve no earlier snapshot")
  func secondScan() throws {
    #expect(way(from: 0, at: 1) == "first")
    cache.scanned(range(0..<50), rowCount: 50, at: HybridTime(microseconds: 1))
    #expect(way(from: 0, at: 5) == "making to 50")
    try keep(0..<10, at: 5)
    #expect(way(from: 3, at: 5) == "cached to 10 but []" && way(from: 10, at: 5) == "making to 50")
    #expect(way(from: 3, at: 4) == "stored to 10")
  }

  @Test("A write counts as a change, also where it comes while the columns are made")
  func writes() throws {
    try keep(0..<10, at: 5, meanwhile: [7, 20])
    try write([2, 7])
    #expect(way(from: 0, at: 6) == "cached to 10 but [2, 7]")
  }

  @Test("Keys that are written all the time get no columns, and the keys around them do")
  func busy() throws {
    try keep(0..<50, at: 5)
    try write([40, 41, 42, 43])
    #expect(way(from: 0, at: 6) == "making to 40" && way(from: 40, at: 6) == "stored to 44")
    #expect(way(from: 40, at: 7) == "making to 50")
  }

  @Test("A span gives way only where it was not read since the last scan of the new one")
  func eviction() throws {
    let bytesMax = cache.settings.bytesMax
    try keep(0..<10, bytes: bytesMax - 1_000, at: 1)
    #expect(try !keep(10..<20, bytes: 2_000, at: 1))
    cache.scanned(range(10..<20), rowCount: 10, at: HybridTime(microseconds: 1))
    for time in UInt64(2)...4 {
      #expect(way(from: 0, at: time) == "cached to 10 but []" && way(from: 10, at: time) == "no room")
    }
    #expect(way(from: 10, at: 5) == "making to 20" && way(from: 0, at: 5) == "first to 10")
    #expect(engine.rows.columns.byteCount < 1_000)
  }
}
