import Coding

/// Counts the ordered members of a sorted set, so that finding a rank reads few rows.
///
/// The members fall into *runs* of neighbours. The runs are the leaves of a B-tree whose entries count the members below them.
/// The root lies in the head, and each other node in a row. A set of one run stores no tree, and so has the form of cluster version 12.
/// Small runs merge, but a node goes only when it is empty: the height is logarithmic in the number of insertions.
struct RankIndex {
  struct Run {
    var ids = Member.ordered
    /// Of its first member.
    var rank = 0
    var count = 0
    fileprivate var node = RankIndex.root
    fileprivate var place = 0
  }

  /// What the head's `position` says of its `value`.
  private enum Form: Int { case floorOnly, unfinishedTree, tree }

  private typealias Entry = RankEntry

  static var runMax: Int { 128 }
  static var entriesMax: Int { 32 }
  private static var root: Int { 0 }

  /// An id at or below that of the first member. A queue deletes at its start, and a scan from here need not pass the deleted rows.
  private(set) var floor: Bytes
  /// Whether the last run may have any length. A large set that has no tree gets it piece by piece.
  var isUnfinished: Bool
  private let head: Head
  private let space: Keyspace
  private var nodes: [Int: [Entry]]
  private var changed: Set<Int> = []
  private var lastNumber = 0

  init(of head: Head, in space: Keyspace) throws {
    self.head = head
    self.space = space
    isUnfinished = Self.isUnfinished(head)
    guard head.position != Form.floorOnly.rawValue else {
      floor = head.value
      nodes = [Self.root: [Entry(count: head.size)]]
      return
    }
    guard let (floor, last, entries) = try? Entry.root(in: head.value) else { throw head.damage }
    self.floor = floor
    lastNumber = last
    nodes = [Self.root: entries]
    try checkChildren(of: entries)
  }

  static func isUnfinished(_ head: Head) -> Bool {
    head.position == Form.unfinishedTree.rawValue || head.position == Form.floorOnly.rawValue && head.size > runMax
  }

  /// The start of an id is a bound as well, and keeps the head small.
  mutating func setFloor(to id: Bytes) { floor = Bytes(id.prefix(64)) }

  func narrowed(_ ids: Range<Member.ID>) -> Range<Member.ID> {
    .from(max(ids.lowerBound, Member.ID(floor)).bytes, before: ids.upperBound.bytes)
  }

  // MARK: Searching

  mutating func run(with id: Member.ID) throws -> Run {
    try run { entries, _ in Self.place(of: id.bytes, in: entries) }
  }

  mutating func run(atRank rank: Int) throws -> Run {
    try run { entries, first in
      var end = first
      return entries.firstIndex {
        end += $0.count
        return rank < end
      } ?? entries.count - 1
    }
  }

  /// - Parameter choose: gets a node's entries and the rank of its first member.
  private mutating func run(_ choose: ([Entry], Int) -> Int) throws -> Run {
    var run = Run()
    while true {
      let entries = self[run.node]
      run = Self.part(choose(entries, run.rank), of: run, entries)
      if entries[run.place].child == 0 { return run }
      run.node = entries[run.place].child
      try load(nodes: [run.node])
    }
  }

  private static func part(_ place: Int, of whole: Run, _ entries: [Entry]) -> Run {
    let lower = place == 0 ? whole.ids.lowerBound.bytes : Bytes(entries[place].bound)
    let upper = place == entries.count - 1 ? whole.ids.upperBound.bytes : Bytes(entries[place + 1].bound)
    return Run(
      ids: .from(lower, before: upper), rank: entries[..<place].reduce(whole.rank) { $0 + $1.count },
      count: entries[place].count, node: whole.node, place: place)
  }

  private static func place(of id: Bytes, in entries: [Entry]) -> Int {
    binarySearch(in: 1..<max(1, entries.count)) { !id.lexicographicallyPrecedes(entries[$0].bound) } - 1
  }

  // MARK: Loading

  private subscript(number: Int) -> [Entry] {
    guard let entries = nodes[number] else { preconditionFailure("node \(number) is not loaded") }
    return entries
  }

  /// Loads the nodes above some ids, with one request for each level.
  mutating func load(above ids: [Bytes]) throws {
    var level = ids.map { _ in Self.root }
    while !level.isEmpty, level.allSatisfy({ self[$0][0].child != 0 }) {
      level = zip(ids, level).map { self[$1][Self.place(of: $0, in: self[$1])].child }
      try load(nodes: level)
    }
  }

  mutating func load(above ids: Range<Member.ID>) throws {
    var level = [Self.root]
    while level.allSatisfy({ self[$0][0].child != 0 }) {
      level = level.map { self[$0] }.flatMap {
        $0[Self.place(of: ids.lowerBound.bytes, in: $0)...Self.place(of: ids.upperBound.bytes, in: $0)].map(\.child)
      }
      try load(nodes: level)
    }
  }

  private mutating func load(nodes numbers: [Int]) throws {
    let missing = Set(numbers.filter { nodes[$0] == nil }).sorted()
    for (number, row) in zip(missing, try space.members(missing.map(Self.id), of: head)) {
      guard let entries = try? Entry.all(in: row?.value ?? []) else { throw head.damage }
      nodes[number] = entries
      try checkChildren(of: entries)
    }
  }

  /// SQL can write anything to the table. This check keeps a descent from going round in circles.
  private func checkChildren(of entries: [Entry]) throws {
    let hasRuns = entries[0].child == 0
    guard entries.allSatisfy({ hasRuns ? $0.child == 0 : nodes[$0.child] == nil }) else { throw head.damage }
  }

  // MARK: Changing

  /// Counts a member that comes or goes. The nodes above it are loaded.
  mutating func add(_ count: Int, at id: Bytes) throws {
    var number = Self.root
    while true {
      let place = Self.place(of: id, in: self[number])
      nodes[number]?[place].count += count
      number = self[number][place].child
      if number == 0 { return }
      guard nodes[number] != nil else { throw head.damage }
      changed.insert(number)
    }
  }

  /// The runs of the changed nodes that have to be split, in order.
  func longRuns(within whole: Run = Run()) -> [Run] {
    let entries = self[whole.node]
    var found: [Run] = []
    for (place, entry) in entries.enumerated() where entry.count > Self.runMax {
      guard entry.child == 0 || changed.contains(entry.child) else { continue }
      var part = Self.part(place, of: whole, entries)
      if entry.child != 0 { part.node = entry.child }
      found += entry.child == 0 ? [part] : longRuns(within: part)
    }
    return found
  }

  /// Later runs are void afterwards.
  /// - Parameter ids: of the run's members, or of the first ones, in order.
  mutating func split(_ run: Run, among ids: [Bytes]) {
    let length = Self.runMax / 2
    var entries = [self[run.node][run.place]]
    for start in stride(from: length, to: ids.count - length / 2, by: length) {
      let sharedCount = zip(ids[start - 1], ids[start]).prefix { $0 == $1 }.count
      entries[entries.count - 1].count = length
      entries.append(Entry(bound: ids[start][...sharedCount], count: run.count - start))
    }
    nodes[run.node]?.replaceSubrange(run.place...run.place, with: entries)
  }

  /// Writes the changed nodes, and puts the root into a head.
  mutating func store(in head: inout Head) throws {
    var top = Self.root
    while self[top].count == 1, changed.contains(self[top][0].child) {
      top = self[top][0].child
      try space.delete(Self.id(of: top), from: head)
    }
    var entries = try storeChildren(of: top)
    while entries.count > Self.entriesMax { entries = try store(entries, under: Entry()) }
    guard entries.count > 1 || entries.contains(where: { $0.child != 0 }) else {
      head.position = Form.floorOnly.rawValue
      head.value = floor
      return
    }
    var writer = ByteWriter(reservingCapacity: 512)
    writer.write(floor)
    writer.writeCount(lastNumber)
    head.position = (isUnfinished ? Form.unfinishedTree : .tree).rawValue
    head.value = writer.bytes + Entry.encoded(entries[...])
  }

  /// - Returns: the node's new entries.
  private mutating func storeChildren(of number: Int) throws -> [Entry] {
    var kept: [Entry] = []
    kept.reserveCapacity(self[number].count)
    for entry in self[number] {
      guard entry.count >= 0 else { throw head.damage }
      if entry.child != 0, changed.contains(entry.child) {
        let entries = try storeChildren(of: entry.child)
        if entry.count == 0 { try space.delete(Self.id(of: entry.child), from: head) }
        if entry.count > 0 { kept += try store(entries, under: entry) }
      } else if entry.child == 0, let before = kept.last?.count,
        min(before, entry.count) == 0 || before + entry.count <= Self.runMax / 2
      {
        kept[kept.count - 1].count += entry.count
      } else {
        kept.append(entry)
      }
    }
    return kept
  }

  /// Writes entries into as many nodes as they need.
  /// - Returns: what replaces `parent`.
  private mutating func store(_ entries: [Entry], under parent: Entry) throws -> [Entry] {
    let count = (entries.count + Self.entriesMax - 1) / Self.entriesMax
    return try (0..<count).map { place in
      let own = entries[place * entries.count / count..<(place + 1) * entries.count / count]
      var above = place == 0 ? parent : Entry(bound: own[own.startIndex].bound)
      above.count = own.reduce(0) { $0 + $1.count }
      if above.child == 0 {
        lastNumber += 1
        above.child = lastNumber
      }
      try space.put(Member(id: Self.id(of: above.child), value: Entry.encoded(own)), in: head)
      return above
    }
  }

  private static func id(of node: Int) -> Bytes {
    var id = Member.ordered.upperBound.bytes
    id.append(bigEndian: UInt64(node))
    return id
  }
}
