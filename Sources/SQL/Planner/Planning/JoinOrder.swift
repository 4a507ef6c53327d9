import Expressions
import Values

/// Finds the order in which relations are joined by inner joins, each with what the ones before it gave.
///
/// For each set of relations the cheapest way to it is kept, from the smallest sets to all (Selinger et al. 1979). With more
/// than `exhaustiveMax` relations, the next one is always the cheapest step.
struct JoinOrder {
  /// A relation, or several that an outer join keeps together.
  struct Unit {
    /// Those that its own conditions let through.
    var rows: Double
    /// Before its own conditions.
    var rowsStored: Double
    /// Of reading it alone.
    var cost: Double
    /// Whether it is in column caches. Most of its cost is then that of the rows that it yields.
    var isCached = false
    /// Units that have to be there before it (`LATERAL`).
    var needs: UInt64 = 0
    /// Whether it is read again for each row of what is there.
    var isRepeated = false
    /// Columns of which each combination of values comes once.
    var uniqueKeys: [Set<Int>] = []
  }

  /// Columns of different units that are all equal to one another.
  struct Equality {
    struct Member {
      var unit: Int
      var place: Int
      var distinctCount: Double
      /// What the unit costs where so many values of the column are given; nil where they lead to no rows.
      var lookup: Lookup?
    }
    var members: [Member]
  }

  /// Any other condition on several units.
  struct Condition {
    var units: UInt64
    var fraction: Double
  }

  var units: [Unit]
  var equalities: [Equality]
  var conditions: [Condition]

  static let exhaustiveMax = 10
  /// A set of units is one word. Further relations are joined in the order in which they are written.
  static let unitsMax = UInt64.bitWidth

  private struct Way {
    var cost: Double
    var last: Int
  }

  /// The units in the order in which they are to be joined.
  func best() -> [Int] { units.count <= Self.exhaustiveMax ? exhaustive() : greedy() }

  private func exhaustive() -> [Int] {
    let all = (1 << units.count) - 1
    var rows = [Double](repeating: 1, count: all + 1)
    var ways = [Way?](repeating: nil, count: all + 1)
    for set in 1...all {
      let highest = Int.bitWidth - 1 - set.leadingZeroBitCount
      let rest = set & ~(1 << highest)
      rows[set] = rest == 0 ? units[highest].rows : self.rows(of: UInt64(rest), rows[rest], with: highest)
    }
    for (index, unit) in units.enumerated() where unit.needs == 0 {
      ways[1 << index] = Way(cost: unit.cost, last: index)
    }
    for set in 1...all {
      guard let way = ways[set] else { continue }
      for next in units.indices where set & (1 << next) == 0 && units[next].needs & ~UInt64(set) == 0 {
        let joined = set | 1 << next
        let cost = way.cost + step(to: next, from: UInt64(set), rows[set], giving: rows[joined])
        if ways[joined].map({ cost < $0.cost }) ?? true { ways[joined] = Way(cost: cost, last: next) }
      }
    }
    var (order, set): ([Int], Int) = ([], all)
    while set != 0, let way = ways[set] {
      order.append(way.last)
      set &= ~(1 << way.last)
    }
    // Relations that need each other in a circle, which the binder does not let happen.
    return order.count == units.count ? order.reversed() : Array(units.indices)
  }

  private func greedy() -> [Int] {
    var (order, set, rows): ([Int], UInt64, Double) = ([], 0, 1)
    while order.count < units.count {
      var best: (unit: Int, cost: Double, rows: Double)?
      for next in units.indices where set & (1 << UInt64(next)) == 0 && units[next].needs & ~set == 0 {
        let joined = set == 0 ? units[next].rows : self.rows(of: set, rows, with: next)
        // What comes out has to be joined with all that follows.
        let cost =
          (set == 0 ? units[next].cost : step(to: next, from: set, rows, giving: joined)) + joined * Cost.row
        if best.map({ cost < $0.cost }) ?? true { best = (next, cost, joined) }
      }
      guard let best else { return order + units.indices.filter { set & (1 << UInt64($0)) == 0 } }
      order.append(best.unit)
      set |= 1 << UInt64(best.unit)
      rows = best.rows
    }
    return order
  }

  // MARK: - Rows

  /// Rows of a set of units joined with one more.
  func rows(of set: UInt64, _ rows: Double, with next: Int) -> Double {
    let unit = units[next]
    let after = set | 1 << UInt64(next)
    var fraction = 1.0
    /// What each column of a unit leaves of the pairs.
    var parts: [Int: [Int: Double]] = [:]
    for equality in equalities {
      guard let member = equality.members.first(where: { $0.unit == next }) else { continue }
      let partners = equality.members.filter { set & (1 << UInt64($0.unit)) != 0 }
      guard let least = partners.map(\.distinctCount).min() else { continue }
      let part = 1 / max(least, member.distinctCount, 1)
      fraction *= part
      parts[next, default: [:]][member.place] = part
      for partner in partners { parts[partner.unit, default: [:]][partner.place] = part }
    }
    // Columns of a key depend on one another: the whole key finds one row.
    fraction *= parts.reduce(1) { max($0, units[$1.key].correction(of: $1.value)) }
    for condition in conditions where condition.units & ~after == 0 && condition.units & ~set != 0 {
      fraction *= condition.fraction
    }
    return max(1, rows * unit.rows * fraction)
  }

  // MARK: - Cost

  /// What it costs to join a unit with the rows that are there.
  private func step(to next: Int, from set: UInt64, _ rows: Double, giving joined: Double) -> Double {
    let unit = units[next]
    let output = joined * Cost.joined
    if unit.isRepeated { return rows * unit.cost + output }
    var (access, pairs) = (unit.cost, rows * unit.rows)
    for equality in equalities {
      guard let member = equality.members.first(where: { $0.unit == next }),
        let keys = equality.members.filter({ set & (1 << UInt64($0.unit)) != 0 }).map(\.distinctCount).min()
      else { continue }
      pairs = 0
      guard rows < Cost.gatheredMax else { continue }
      if let lookup = member.lookup { access = min(access, lookup.cost(ofKeys: min(keys, rows))) }
      // The tablets leave out the rows that have none of the keys.
      let spared = unit.rows * max(0, 1 - min(keys, rows) / member.distinctCount)
      if unit.isCached { access = min(access, unit.cost - spared * Cost.row) }
    }
    // Without an equality every pair is looked at.
    return access + rows * Cost.hashed + pairs * Cost.pair + output
  }
}

extension JoinOrder.Unit {
  /// By how much the parts that single columns leave, taken together, say too little for a key of several of them.
  fileprivate func correction(of parts: [Int: Double]) -> Double {
    uniqueKeys.reduce(1) { most, key in
      guard key.count > 1, key.allSatisfy({ parts[$0] != nil }) else { return most }
      return max(most, 1 / rowsStored / key.reduce(1) { $0 * (parts[$1] ?? 1) })
    }
  }
}
