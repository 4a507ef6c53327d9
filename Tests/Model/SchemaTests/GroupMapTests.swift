import Keys
import Schema
import Testing

@Suite("The tablets of a colocation group")
struct GroupMapTests {
  private static let group = GroupID(drawn: 7)
  private static let members = [255, 256, 300].map(group.storage)
  private static let starts = members.flatMap { member in
    [0, 0xff, 0x100, 0xffff].map { HashBound.key($0, in: member) }
  }
  private static let rows: [[UInt8]] = starts.flatMap { [$0 + [1], $0 + [2]] }

  @Test("have each key once, wherever they are cut", arguments: 1...7)
  func cover(step: Int) throws {
    let cuts = (Self.starts + Self.rows).enumerated().filter { $0.offset % step == 0 }.map(\.element)
    let bounds = Set(cuts.map(TabletSpan.bound) + [Self.group.keys.lower, Self.group.keys.upper])
      .sorted(by: KeyRange.isLess)
    let tablets = (1..<bounds.count).map {
      TabletDescriptor(id: TabletID(UInt64($0)), table: nil, lower: bounds[$0 - 1], upper: bounds[$0], replicas: [])
    }
    let map = TabletMap(tablets) { _ in Self.members }
    let parts = map.parts(of: .everything)
    let whole = Self.members.map(\.wholeRange).merged
    #expect(parts.map(\.range).merged == whole && whole.flatMap(map.parts(of:)) == parts)
    for row in Self.rows { #expect(tablets.filter { $0.bounds.contains(row) }.map(\.id) == [map.tablet(of: row)]) }
    for key in Self.rows + Self.starts + Self.starts.map({ Array($0.dropLast()) }) {
      let part = try #require(map.part(with: key))
      #expect(parts.filter { $0.range.contains(key) } == [part] && map.tablet(of: key) == part.tablet)
    }
  }
}
