import Keys
import Operations
import Schema
import Storage

/// Intersects the documents behind several key prefixes by the rest of their keys, as the lists of an inverted index need it.
///
/// It takes the cached lists first, then the others from the sparsest on, and stops when few candidates are left.
struct SharedEndings {
  /// So few rows are read for less than another list costs.
  private static let fewRows = 24
  /// A seek costs about as much as so many steps of a cursor,
  private static let stepsPerSeek = 16
  /// and a step as much as so many comparisons of endings.
  private static let comparisonsPerStep = 16

  private let store: any Store
  private let time: HybridTime
  private(set) var stepsLeft: Int
  /// Nil before the first list.
  private var candidates: KeyEndings?

  init(in store: any Store, at time: HybridTime, stepsMax: Int) {
    (self.store, self.time, stepsLeft) = (store, time, stepsMax)
  }

  private var isNarrow: Bool { candidates.map { $0.count <= Self.fewRows } ?? false }

  /// - Returns: nil where the steps do not suffice for any list.
  mutating func endings(of ranges: [KeyRange]) throws(StorageError) -> KeyEndings? {
    var stored: [KeyRange] = []
    for range in ranges where !isNarrow {
      if let cached = store.cachedEndings(behind: range.lower, at: time) {
        narrow(to: cached)
      } else {
        stored.append(range)
      }
    }
    // The later the first entries of a list end, the sparser it probably is.
    var long: [(range: KeyRange, reach: [UInt8])] = []
    for range in stored where !isNarrow {
      if let reach = try narrow(to: range, versionsMax: Self.fewRows) { long.append((range, reach)) }
    }
    for (range, _) in long.sorted(by: { KeyRange.isLess($1.reach, $0.reach) }) where !isNarrow && stepsLeft > 0 {
      let seekSteps = candidates.map { $0.count * Self.stepsPerSeek } ?? .max
      if try narrow(to: range, versionsMax: min(stepsLeft, seekSteps)) != nil, seekSteps <= stepsLeft {
        try lookUp(in: range)
      }
    }
    return candidates
  }

  private mutating func narrow(to list: KeyEndings) {
    stepsLeft -= candidates.map { ($0.count + list.count) / Self.comparisonsPerStep } ?? 0
    candidates = candidates?.intersection(list) ?? list
  }

  /// - Returns: the ending at which a longer list was given up.
  private mutating func narrow(to range: KeyRange, versionsMax: Int) throws(StorageError) -> [UInt8]? {
    var left = versionsMax
    let (list, stop) = try store.endings(behind: range.lower, before: range.upper, at: time, versionsLeft: &left)
    stepsLeft -= Self.stepsPerSeek + versionsMax - left
    if stop == nil { narrow(to: list) }
    return stop
  }

  /// Keeps the candidates that have any version in a list.
  private mutating func lookUp(in range: KeyRange) throws(StorageError) {
    var cursor = try store.cursor(.regular, lower: range.lower, upper: range.upper, pointPrefix: nil)
    var kept = KeyEndings()
    for key in candidates?.keys(behind: range.lower) ?? [] {
      stepsLeft -= Self.stepsPerSeek
      try cursor.seek(toVersionOf: key, notAfter: time)
      if cursor.isValid { kept.append(key.span.extracting(droppingFirst: range.lower.count)) }
    }
    candidates = kept
  }
}

extension RowReader {
  /// See `LeaderRows.intersect`.
  package func intersect(_ ranges: [KeyRange], at time: HybridTime, stepsMax: Int) throws(MVCCError) -> Intersection? {
    guard overlay == nil else { return nil }
    try requireHistory(at: time)
    var search = SharedEndings(in: store, at: time, stepsMax: stepsMax)
    let endings: KeyEndings?
    do { endings = try search.endings(of: ranges) } catch { throw .storage(error) }
    guard let endings, endings.count <= stepsMax else { throw .tooManyVersions }
    return Intersection(keys: endings.keys(behind: ranges[0].lower), stepCount: stepsMax - search.stepsLeft)
  }
}
