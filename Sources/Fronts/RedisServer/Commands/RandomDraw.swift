/// Draws named members independently of each other, and each with the same chance.
///
/// The hashes of the names are divided into *cells* of a few members. A *probe* names a cell and a place in it, and finds nothing
/// if the cell has fewer members. So a member with few neighbours is no likelier than one with many.
struct RandomDraw {
  private let head: Head
  private let space: Keyspace
  /// A cell has the hashes that differ only in so many low bits.
  private let shift: Int
  private let meanCount: Int
  /// Four standard deviations above the mean. The members of a fuller cell share its places.
  private let placeCount: Int

  init(from head: Head, in space: Keyspace) {
    self.head = head
    self.space = space
    shift = (0..<16).first { head.size >> (16 - $0) >= 4 } ?? 16
    meanCount = max(1, head.size >> (16 - shift))
    placeCount = meanCount + 1 + Int(4 * Double(meanCount).squareRoot())
  }

  func members(_ count: Int, areDistinct: Bool) throws -> [Member] {
    var drawn: [Member] = []
    var effort = 1
    while count < head.size / 8, head.size > 64 {
      let probeCount = (count - drawn.count + 1) * placeCount / meanCount * effort
      // Nearly all cells are empty after a client has deleted most members in the order of a scan.
      if probeCount > 2 * head.size { break }
      let found = try probe(count: probeCount)
      drawn = try space.steps.once {
        var seen: Set<Bytes> = []
        return (drawn + found.compactMap { $0 }).filter { !areDistinct || seen.insert($0.id).inserted }
      }
      if drawn.count >= count { return Array(drawn.prefix(count)) }
      effort *= 2
    }
    var all = try space.collect(Member.named, of: head)
    if all.isEmpty { return [] }
    guard areDistinct else { return (0..<count).map { _ in all[space.random() % all.count] } }
    for place in all.indices.prefix(count) { all.swapAt(place, place + space.random() % (all.count - place)) }
    return Array(all.prefix(count))
  }

  private func probe(count: Int) throws -> [Member?] {
    // Steps must not draw from the keyspace.
    let seed = UInt64(space.random())
    func random(_ probe: Int, _ use: Int) -> Int {
      Keyspace.mix(UInt64(Keyspace.mix(seed + UInt64(probe))) + UInt64(use))
    }
    let probes = try space.steps.once { [Dictionary(grouping: 0..<count) { (random($0, 0) & 0xffff) >> shift }] }[0]
    let start = (found: try space.steps.once { [Member?](repeating: nil, count: count) }, cell: -1, place: 0)
    return try space.walk(parts: probes.keys.sorted().map { id(of: $0)..<id(of: $0 + 1) }, of: head, start) {
      state, member in
      guard try space.isAlive(member, in: head) else { return true }
      let place = member.bucket >> shift == state.cell ? state.place + 1 : 0
      state.cell = member.bucket >> shift
      state.place = place
      for probe in probes[state.cell] ?? [] {
        let chosen = place < placeCount ? random(probe, 1) % placeCount : random(probe, place) % (place + 1)
        guard chosen == place else { continue }
        try space.source.hold(bytes: member.byteCount)
        state.found[probe] = member
      }
      return true
    }.found
  }

  private func id(of cell: Int) -> Member.ID {
    UInt16(exactly: cell << shift).map { Member.ID(Member.id(ofBucket: $0)) } ?? Member.named.upperBound
  }
}
