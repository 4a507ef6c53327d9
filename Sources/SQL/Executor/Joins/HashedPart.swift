import Batches
import Expressions
import Plan
import Runtime
import Values

/// What a join whose right side comes in parts knows from the parts so far.
final class EarlierParts {
  /// For each left row, whether it has found a partner.
  fileprivate var matched: [Bool] = []
  /// The left rows whose comparison with some right row is NULL.
  fileprivate var unknown: Set<Int> = []
  /// Only then a row without a partner has none.
  var isLastPart = false
}

/// Streams one side of a join through the hash table of the other, and yields batches of the wide row. Of a long side, several
/// threads pair the next batches.
final class HashedPart: Operator {
  private let type: JoinType
  private let streamed: BatchInput
  private let prober: JoinProber
  private let earlier: EarlierParts?
  private let run: Run
  private let threads: [any Loop]
  /// Whether a streamed row has one partner at most. The rows keep their order then.
  private let hasOnePartner: Bool

  private var probed: JoinProber.Probed?
  /// The batches behind that one; the next one last.
  private var ahead: [JoinProber.Probed] = []
  /// For each row of that batch, its latest partner, or -1.
  private var partners: [Int32] = []
  private var rowsBefore = 0
  /// For a full join: whether each hashed row has found a partner.
  private var hashedMatched: [Bool] = []

  private var hashed: Batch { prober.table.rows }

  /// - Parameter join: its left side is the streamed one.
  init(
    _ join: HashJoin, hashing side: BatchInput, streaming streamed: BatchInput, after earlier: EarlierParts?,
    _ run: Run,
    _ context: EvaluationContext
  ) throws(SQLError) {
    type = join.type
    self.streamed = streamed
    self.earlier = earlier
    self.run = run
    let rows = side.takeAll()
    try run.charge(rows.count / 2)
    let keys = join.keys.map { (left: $0.left.foldConstants(context), right: $0.right.foldConstants(context)) }
    prober = JoinProber(
      table: try JoinTable(rows, keys: keys.map(\.right), context), keys: keys.map { BatchExpression($0.left) },
      conditions: (join.condition?.foldConstants(context).conjuncts ?? []).map { BatchExpression($0) },
      context: context,
      wantsOnePartner: !type.yieldsPartners)
    let isVolatile = join.condition?.isVolatile == true || keys.contains(where: \.left.isVolatile)
    threads = isVolatile ? [] : run.executor?.threads ?? []
    hasOnePartner = type.partnersWanted == 2 || !type.isInner && prober.table.hasUniqueKeys
    if case .full = type { hashedMatched = [Bool](repeating: false, count: rows.count) }
  }

  func next() throws(SQLError) -> Step {
    while true {
      if run.takesPause() { return .pause }
      if var current = probed.take() {
        guard let pairs = try prober.nextPairs(of: &current) else {
          if let rows = try rest(of: current.batch), rows.count > 0 { return .columns(rows) }
          continue
        }
        probed = current
        try run.charge(max(pairs.testedCount / 4, pairs.batch.count / 2))
        if !type.isInner { try note(pairs) }
        if type.yieldsPartners, !hasOnePartner, pairs.batch.count > 0 { return .columns(pairs.batch) }
      } else if let next = ahead.popLast() {
        if !type.isInner { partners = [Int32](repeating: -1, count: next.batch.count) }
        probed = next
        try run.charge(next.batch.count / 4)
      } else if let step = try beginBatches() {
        return step
      }
    }
  }

  private func beginBatches() throws(SQLError) -> Step? {
    let round = SharedBatches.Round(after: rowsBefore, among: threads)
    if let step = try streamed.gather(round) { return step }
    let batches = streamed.take(round)
    guard let first = batches.first else { return lonelyHashedRows().map(Step.columns) ?? .end }
    guard batches.count > 1 else {
      ahead = [try prober.begin(first)]
      return nil
    }
    return .wait { [prober, threads] () throws(SQLError) in
      let shares = try await SharedBatches.share(batches, among: threads) { _, share throws(SQLError) in
        try prober.pairing(share)
      }
      self.ahead = shares.joined().reversed()
    }
  }

  private func note(_ pairs: JoinProber.Pairs) throws(SQLError) {
    for (row, partner) in zip(pairs.probedRows, pairs.tableRows) {
      if hasOnePartner, type.yieldsPartners, partners[Int(row)] >= 0 { throw .moreThanOneRow }
      partners[Int(row)] = partner
      if !hashedMatched.isEmpty { hashedMatched[Int(partner)] = true }
    }
  }

  /// What a batch yields once all its pairs are known.
  private func rest(of batch: Batch) throws(SQLError) -> Batch? {
    defer { rowsBefore += batch.count }
    if type.isInner { return nil }
    var matched = partners.map { $0 >= 0 }
    if let earlier {
      earlier.matched += repeatElement(false, count: max(0, rowsBefore + batch.count - earlier.matched.count))
      for row in matched.indices {
        if case .single = type, matched[row], earlier.matched[rowsBefore + row] { throw .moreThanOneRow }
        matched[row] = matched[row] || earlier.matched[rowsBefore + row]
        earlier.matched[rowsBefore + row] = matched[row]
      }
    }
    let isLastPart = earlier?.isLastPart ?? true
    var unknown = try unknownRows(of: batch, besides: matched)
    if let earlier {
      earlier.unknown.formUnion(unknown.map { rowsBefore + $0 })
      unknown = Set(matched.indices.filter { earlier.unknown.contains(rowsBefore + $0) })
    }
    guard isLastPart || type.yieldsPartners else { return nil }
    switch type {
    case .semi: return batch.taking(matched.places { $0 })
    case .anti: return batch.taking(matched.places { !$0 })
    case .exists, .array: return batch.adding(matched.map { .bool($0) })
    case .quantified:
      return batch.adding(matched.indices.map { !matched[$0] && unknown.contains($0) ? .null : .bool(matched[$0]) })
    case .inner, .left, .full, .single:
      let rows = matched.indices.filter { hasOnePartner && partners[$0] >= 0 || isLastPart && !matched[$0] }.map {
        Int32($0)
      }
      return (rows.count == batch.count ? batch : batch.taking(rows)).merged(with: hashed.taking(partners.taking(rows)))
    }
  }

  /// Of `= ANY`: the rows without a partner whose comparison with some hashed row is NULL. That takes a NULL in one of the two.
  private func unknownRows(of batch: Batch, besides matched: [Bool]) throws(SQLError) -> Set<Int> {
    guard let comparison = type.comparison, hashed.count > 0 else { return [] }
    let keys = try prober.keys.map { key throws(SQLError) in try key.evaluate(batch, prober.context) }
    let withNull = prober.table.rowsWithNull
    let doubted = matched.indices.filter { row in
      !matched[row] && (!withNull.isEmpty || keys.contains { $0.isNull(row) })
    }
    if keys.count == 1 { return Set(doubted) }
    let test = BatchExpression(comparison)
    let all = doubted.isEmpty ? [] : [Int32](rows: 0..<hashed.count)
    var unknown: Set<Int> = []
    for row in doubted {
      var others = (keys.contains { $0.isNull(row) } ? all : withNull)[...]
      while !others.isEmpty, !unknown.contains(row) {
        let some = Array(others.prefix(others.startIndex == 0 ? 16 : Batch.usualCount))
        others = others.dropFirst(some.count)
        try Pace.checkCancellation()
        try run.charge(1 + some.count / 8)
        let pairs = batch.taking([Int32](repeating: Int32(row), count: some.count)).merged(with: hashed.taking(some))
        let results = try test.evaluate(pairs, prober.context)
        if some.indices.contains(where: results.isNull) { unknown.insert(row) }
      }
    }
    return unknown
  }

  /// Hashed rows that found no partner, with NULLs for the other side's columns.
  private func lonelyHashedRows() -> Batch? {
    let rows = exchange(&hashedMatched, with: []).places { !$0 }
    guard !rows.isEmpty else { return nil }
    var lonely = hashed.taking(rows)
    for place in streamed.places {
      lonely.columns[place] = .repeating(.null, as: streamed.types[place], count: rows.count)
    }
    return lonely
  }
}

extension Batch {
  /// With these truth values as the last column of the wide row.
  fileprivate func adding(_ values: [Datum]) -> Batch {
    var builder = ColumnBuilder(.boolean)
    for value in values { builder.append(value) }
    var batch = self
    batch.columns[columns.count - 1] = builder.finish()
    return batch
  }
}
