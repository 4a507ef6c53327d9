import Expressions
import Keys
import Operations
import Plan
import Runtime
import Schema
import Values

/// A read of one relation inside of a loop. The tablets do what is the same for all runs, and each run does the rest.
final class LookupSite: Sendable {
  let relation: TableDescriptor
  let direction: ScanDirection?
  /// What the tablets compute. Their rows end with the relation's key.
  fileprivate let filter: Expression?
  fileprivate let columns: [Expression]
  /// Over these rows.
  let projection: Projection

  /// - Parameter varies: whether an expression reads a parameter that differs between the runs.
  init(
    _ relation: TableDescriptor, _ output: [Expression], where condition: Expression?, direction: ScanDirection?,
    varies: (Expression) -> Bool
  ) {
    var shared: [Expression] = []
    var own: [Expression] = []
    for part in condition?.conjuncts ?? [] {
      // A condition that may fail must not see the rows that one before it hides.
      if varies(part) || part.isVolatile || !own.isEmpty && !part.cannotFail {
        own.append(part)
      } else {
        shared.append(part)
      }
    }
    let keys = relation.keyPositions
    let positions = Set((output + own).flatMap(\.columnsUsed)).subtracting(keys).sorted() + keys
    let places = Dictionary(zip(positions, positions.indices)) { first, _ in first }
    func settled(_ expression: Expression) -> Expression { expression.mapColumns { places[$0] ?? $0 } }
    self.relation = relation
    self.direction = direction
    filter = .conjunction(shared)
    columns = positions.map { .column($0, relation.columns[$0].type) }
    projection = Projection(output.map(settled), where: .conjunction(own.map(settled)))
  }
}

/// The rows that one run of a loop wants of a `LookupSite`.
package final class Lookup {
  enum Keys {
    /// The rows come in the order of this list.
    case points([[UInt8]])
    /// The rows come in the site's direction.
    case ranges([KeyRange], rowsMax: Int?)
  }

  fileprivate let site: LookupSite
  fileprivate let keys: Keys
  fileprivate let executor: Executor
  private let all: Lookups
  /// For EXPLAIN ANALYZE: they learn at which time `serve` began.
  var observers: [ObjectIdentifier: (Int64) -> Void] = [:]
  fileprivate(set) var isServed = false
  /// An error of its rows' values, which its run has to raise.
  fileprivate(set) var failure: SQLError?
  fileprivate(set) var rows: [Row] = []
  /// What is left of its ranges behind these rows.
  fileprivate(set) var rest: [KeyRange] = []

  init(_ keys: Keys, at site: LookupSite, _ executor: Executor, among all: Lookups) {
    self.keys = keys
    self.site = site
    self.executor = executor
    self.all = all
    all.add(self)
  }

  /// Reads its rows, and with them those of the other lookups that wait at its site.
  func serve() async throws(SQLError) {
    let start = observers.isEmpty ? 0 : executor.evaluation.clock()
    while !isServed { try await all.serve(self) }
    for observer in observers.values { observer(start) }
  }
}

/// The lookups of one execution that wait for their rows.
final class Lookups {
  /// When a loop drops a run, the lookup of that run goes, too.
  private struct Waiting {
    weak var lookup: Lookup?
  }

  private struct Site {
    var waiting: ArraySlice<Waiting> = []
    /// How many share a read. It falls where their rows are too many.
    var countMax = 4_096
  }

  private var sites: [ObjectIdentifier: Site] = [:]

  private static let waitingMax = 8_192
  /// A lookup that has a read of its own gets so many rows at a time.
  private static let pageRows = 4_096

  /// Whether more runs would only use memory.
  var areFull: Bool { sites.values.contains { $0.waiting.count >= Self.waitingMax } }

  fileprivate func add(_ lookup: Lookup) {
    sites[ObjectIdentifier(lookup.site), default: Site()].waiting.append(Waiting(lookup: lookup))
  }

  fileprivate func serve(_ first: Lookup) async throws(SQLError) {
    let id = ObjectIdentifier(first.site)
    let countMax = sites[id]?.countMax ?? 1
    var group = [first]
    for waiting in sites[id]?.waiting ?? [] {
      guard group.count < countMax else { break }
      if let other = waiting.lookup, other !== first, !other.isServed, first.mayShareRead(with: other) {
        group.append(other)
      }
    }
    do throws(SQLError) {
      if try await !read(group) { sites[id]?.countMax = max(1, group.count / 8) }
    } catch {
      // The row that fails may belong to a run that a limit spares.
      guard error.isOfValues else { throw error }
      if group.count == 1 {
        first.failure = error
        first.isServed = true
      }
      sites[id]?.countMax = 1
    }
    let rest = sites[id]?.waiting.drop { $0.lookup?.isServed ?? true } ?? []
    sites[id]?.waiting = rest
  }

  /// - Returns: false where memory does not hold the rows.
  private func read(_ group: [Lookup]) async throws(SQLError) -> Bool {
    guard case .ranges(_, let wanted) = group[0].keys else { return try await readPoints(group) }
    let isBackward = group[0].site.direction == .backward
    let pieces = Self.pieces(of: group.flatMap(\.ranges))
    let isAlone = group.count == 1
    let rowsMax = isAlone ? min(wanted ?? .max, Self.pageRows) : wanted
    guard var found = try await rows(.ranges(pieces), for: group, rowsMax: rowsMax) else { return false }
    if !isAlone { found.sort { KeyRange.isLess($0.key, $1.key) != isBackward } }
    var byPiece = [[(key: [UInt8], row: Row)]](repeating: [], count: pieces.count)
    for entry in found { byPiece[pieces.count(endingBy: entry.key)].append(entry) }
    for lookup in group {
      let numbers = (isBackward ? lookup.ranges.reversed() : lookup.ranges).map { range in
        let first = pieces.count(endingBy: range.lower)
        let last = pieces.count(endingBy: range.upper) - 1
        return isBackward ? stride(from: last, through: first, by: -1) : stride(from: first, through: last, by: 1)
      }
      // Behind so many rows of a piece, some may be missing.
      for entry in numbers.joined().lazy.flatMap({ byPiece[$0] }) {
        lookup.rows.append(entry.row)
        guard lookup.rows.count == rowsMax else { continue }
        lookup.rest = ScanEnd(stop: entry.key, versionCount: 0).rest(of: lookup.ranges, isBackward: isBackward)
        break
      }
      lookup.isServed = true
    }
    return true
  }

  private func readPoints(_ group: [Lookup]) async throws(SQLError) -> Bool {
    let keys = Set(group.flatMap(\.points)).sorted(by: KeyRange.isLess)
    guard let found = try await rows(.points(keys), for: group, rowsMax: nil) else { return false }
    let byKey = Dictionary(found.map { ($0.key, $0.row) }) { first, _ in first }
    for lookup in group {
      lookup.rows = lookup.points.compactMap { byKey[$0] }
      lookup.isServed = true
    }
    return true
  }

  /// - Parameter rowsMax: of all ranges for one lookup, and of each range for several.
  /// - Returns: nil where memory does not hold the rows of several lookups.
  private func rows(_ selection: KeySelection, for group: [Lookup], rowsMax: Int?) async throws(SQLError) -> [(
    key: [UInt8], row: Row
  )]? {
    let site = group[0].site
    let executor = group[0].executor
    let isAlone = group.count == 1
    let pipeline = RowPipeline(
      filter: site.filter?.foldConstants(executor.evaluation),
      output: .rows(projection: site.columns, limit: isAlone ? rowsMax : nil))
    let direction = rowsMax == nil ? nil : site.direction ?? .forward
    var read = executor.tableRead(site.relation, selection, pipeline, direction: direction)
    if !isAlone { read.rowsOfRangeMax = rowsMax }
    let cursor = try await executor.rows(of: read)
    let memory = MemoryShare(of: executor.limits.memory, bytesMax: executor.limits.memoryBytesMax / 2)
    let keyCount = site.relation.keyPositions.count
    var found: [(key: [UInt8], row: Row)] = []
    var bytes = 0
    while let rows = try await cursor.nextRows() {
      await executor.budget?.charge(rows.count)
      for row in rows {
        found.append((try site.relation.documentKey(keyValues: Array(row.suffix(keyCount))), row))
        bytes += row.sizeEstimate
      }
      guard isAlone || memory.holds(bytes) else { return nil }
    }
    return found
  }

  /// Cuts ranges where any of them begins or ends. Each of them then consists of whole pieces.
  private static func pieces(of ranges: [KeyRange]) -> [KeyRange] {
    let ranges = ranges.filter { !$0.isEmpty }
    var lowers = ranges.map(\.lower).sorted(by: KeyRange.isLess)[...]
    var pieces: [KeyRange] = []
    var start: [UInt8] = []
    var openCount = 0
    func cut(at bound: [UInt8]) {
      if openCount > 0, start != bound { pieces.append(KeyRange(lower: start, upper: bound)) }
      start = bound
    }
    for upper in ranges.map(\.upper).sorted(by: KeyRange.isLess) {
      while let lower = lowers.first, KeyRange.isLess(lower, upper) {
        cut(at: lower)
        openCount += 1
        lowers.removeFirst()
      }
      cut(at: upper)
      openCount -= 1
    }
    return pieces
  }
}

extension Lookup {
  fileprivate var points: [[UInt8]] { if case .points(let keys) = keys { keys } else { [] } }
  fileprivate var ranges: [KeyRange] { if case .ranges(let ranges, _) = keys { ranges } else { [] } }

  fileprivate func mayShareRead(with other: Lookup) -> Bool {
    switch (keys, other.keys) {
    case (.points, .points): true
    case (.ranges(_, let own), .ranges(_, let others)): own == others
    default: false
    }
  }
}
