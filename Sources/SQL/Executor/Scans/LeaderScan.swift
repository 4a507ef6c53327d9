import Expressions
import Keys
import Operations
import Plan
import Schema
import Values

/// A `TableScan` over the store of a leader. An index entry leads to its row within the same step.
final class LeaderScan: Operator {
  /// A search by keys in a table or an index.
  final class Search: Sendable {
    let relation: TableDescriptor
    let keys: KeyPlan
    let columns: ReadColumns
    /// Where the rows are index entries or keys of other rows: their test, and the primary key that they lead to.
    let toRow: Projection?
    /// Set for an inverted index.
    let terms: RareTerms?

    init(_ relation: TableDescriptor, _ keys: KeyPlan, _ columns: ReadColumns, toRow: Projection?, terms: RareTerms?) {
      self.relation = relation
      self.keys = keys
      self.columns = columns
      self.toRow = toRow
      self.terms = terms
    }

    func selection(_ context: EvaluationContext) throws(SQLError) -> KeySelection? {
      try keys.selection(in: relation, context)
    }
  }

  final class Compiled: Sendable {
    /// Several for an OR.
    let searches: [Search]
    /// The relation whose rows the expressions read.
    let relation: TableDescriptor
    let columns: ReadColumns
    fileprivate let projection: Projection
    /// Where the entries of an inverted index may prove a part of the filter: the projection without that part.
    fileprivate let proven: (proof: TermProof, projection: Projection)?
    /// Whether it searches extents. An execution then computes its window once, and not for each row.
    fileprivate let hasWindow: Bool
    fileprivate let grouping: GroupOperator.Compiled?
    /// Whether it gathers the keys of all rows from index entries before it reads one.
    fileprivate let isGathered: Bool
    fileprivate let isBackward: Bool
    fileprivate let gate: CompiledExpression?
    fileprivate let node: PlanNode

    init(_ scan: TableScan, of node: PlanNode) throws(SQLError) {
      let table = scan.access.table
      func search(_ way: RowChoice) throws(SQLError) -> Search {
        var (relation, keys, positions, filter): (TableDescriptor, KeyPlan, [Int], Expression?)
        var terms: RareTerms?
        switch way {
        case .keys(let own): (relation, keys, positions, filter) = (table, own, table.keyPositions, nil)
        case .index(let path):
          (relation, keys, filter) = (path.relation, path.keys, path.entryFilter)
          positions = Array(path.index.layout(of: table).primaryKeyPositions)
          terms = RareTerms(path)
        }
        let key = positions.map { Expression.column($0, relation.columns[$0].type) }
        let term: Expression? = terms?.hasExtents == true ? .column(relation.termPosition, .bytea) : nil
        let columns = try ReadColumns(of: relation, in: table, by: key + [filter, term])
        return Search(
          relation, keys, columns, toRow: Projection(key, where: filter), terms: terms)
      }
      relation = if case .indexOnly(let path) = scan.access { path.relation } else { table }
      columns = try ReadColumns(of: relation, in: table, by: scan.output.expressions + [scan.filter])
      if case .index(let path) = scan.access {
        searches = try ([.index(path)] + path.others).map(search)
      } else {
        searches = [Search(relation, scan.access.searches[0].keys, columns, toRow: nil, terms: nil)]
      }
      if case .groups(let keys, let aggregates) = scan.output {
        (projection, grouping) = (Projection([], where: scan.filter), try GroupOperator.Compiled(by: keys, aggregates))
      } else {
        (projection, grouping) = (Projection(scan.output.expressions, where: scan.filter), nil)
      }
      if case .index(let path) = scan.access, let proof = TermProof(path) {
        proven = (proof, Projection(projection.expressions, where: proof.rest(of: scan.filter)))
      } else {
        proven = nil
      }
      hasWindow = searches[0].terms?.hasExtents == true
      isGathered = searches.count > 1 || searches[0].terms != nil
      gate = scan.gate
      isBackward = scan.direction == .backward
      self.node = node
    }

    /// Makes the key of the row that an index entry leads to.
    fileprivate func setKey(_ key: inout [UInt8], from entry: Row, at positions: [Int]) throws(SQLError) {
      try relation.setDocumentKey(&key, from: entry, at: positions)
    }
  }

  private let scan: Compiled
  private let run: Run
  private let tablet: any LeaderRows
  private let context: EvaluationContext
  private var projection: Projection
  /// The keys that are not read yet; nil at the end.
  private var selection: KeySelection?
  private var remaining: Int
  private var batchRows: Int
  private var rows: [Row] = []
  private var groups: GroupTable?
  /// The row that an entry leads to.
  private var row: Row = []
  private var key: [UInt8] = []
  /// In this step.
  private var rowsRead = 0

  /// So many steps over stored keys cost as much as one row.
  private static let stepsPerRow = 4
  /// A step that finds a second row makes room for so many.
  private static let firstRoom = 32

  init(_ scan: Compiled, _ run: Run, _ context: EvaluationContext, _ demand: Demand) throws(SQLError) {
    guard let tablet = run.tablet else { throw SQLError(.internalError, "a leader's scan without a tablet") }
    (self.scan, self.run, self.tablet, self.context) = (scan, run, tablet, context)
    projection = scan.projection
    if let grouping = scan.grouping {
      groups = grouping.empty
      remaining = .max
      batchRows = .max
    } else {
      remaining = demand.bound ?? .max
      batchRows = max(1, min(remaining, demand.expected ?? .max))
    }
    guard try scan.gate?.isTrue([], context) ?? true else { return }
    if scan.hasWindow { projection = projection.folded(context) }
    let search = scan.searches[0]
    if search.toRow != nil { row = Row(nulls: scan.columns.width) }
    selection = scan.isGathered ? try gatheredKeys() : try search.selection(context)
  }

  func next() throws(SQLError) -> Step {
    while rows.isEmpty, remaining > 0, let keys = selection { try step(through: keys) }
    if scan.grouping != nil, var all = groups.take() {
      rows = try all.takeResults()
    }
    return rows.isEmpty ? .end : .rows(exchange(&rows, with: []))
  }

  private func step(through keys: KeySelection) throws(SQLError) {
    selection = try visit(keys, of: scan.isGathered ? nil : scan.searches[0], take)
    if projection.computes { try run.charge(rows.reduce(0) { $0 + $1.sizeEstimate } >> 10) }
    batchRows = min(remaining, batchRows < 1 << 20 ? batchRows * 4 : .max)
    run.counters?.count(rowsRead: rowsRead, in: scan.node)
    rowsRead = 0
  }

  /// Takes one of the rows that the keys select.
  /// - Returns: whether the batch has room for more.
  private func take(_ found: inout Row, by search: Search?) throws(SQLError) -> Bool {
    guard let toRow = search?.toRow, let positions = toRow.positions else { return try push(&found) }
    guard try toRow.admits(found, context) else { return true }
    try scan.setKey(&key, from: found, at: positions)
    guard try tablet.read(scan.columns.use, at: key, into: &row) else { return true }
    rowsRead += 1
    try run.charge(rowOf: scan.columns.size(of: row))
    return try push(&row)
  }

  private func push(_ row: inout Row) throws(SQLError) -> Bool {
    guard try projection.admits(row, context) else { return true }
    if try groups?.add(row, context) != nil { return true }
    if rows.count == 1 { rows.reserveCapacity(min(batchRows, Self.firstRoom)) }
    rows.append(try projection.output(emptying: &row, context))
    remaining -= 1
    return rows.count < batchRows
  }

  /// The keys of the rows that any term, or any branch of an OR, leads to, each once.
  private func gatheredKeys() throws(SQLError) -> KeySelection? {
    var keys: [[UInt8]] = []
    for search in scan.searches {
      guard let toRow = search.toRow else { continue }
      let (selections, window) = try entries(of: search)
      for selection in selections {
        _ = try visit(selection, of: search) { entry, _ throws(SQLError) in
          if let window, !ExtentTerms.term(entry[search.relation.termPosition], meets: window) { return true }
          if try toRow.admits(entry, context) {
            keys.append(try scan.relation.documentKey(keyValues: toRow.output(of: entry, context)))
          }
          return true
        }
      }
    }
    keys.sort(by: KeyRange.isLess)
    return .points(keys.indices.compactMap { $0 > 0 && keys[$0] == keys[$0 - 1] ? nil : keys[$0] })
  }

  private func entries(of search: Search) throws(SQLError) -> ([KeySelection], window: Extent?) {
    guard let terms = search.terms else {
      return (try search.selection(context).map { [$0] } ?? [], nil)
    }
    let lists = RareTerms.Lists { [self] entries, limit throws(SQLError) in
      var count = 0
      _ = try visit(entries, of: search) { _, _ in
        count += 1
        return count < limit
      }
      return count
    } intersect: { [self] ranges throws(SQLError) in
      let found = try tablet.intersect(search.columns.use, ranges, stepsMax: run.workLeft * Self.stepsPerRow)
      try run.charge((found?.stepCount ?? 0) / Self.stepsPerRow)
      return found?.keys
    }
    let found = try terms.entries(context, in: lists)
    if found.isExact, let proven = scan.proven, proven.proof.holds(context) { projection = proven.projection }
    return (found.entries, found.window)
  }

  /// Hands the rows of some keys to `take`, until that returns false.
  /// - Parameter search: nil for keys of the scan's own relation.
  /// - Returns: the keys that are left.
  private func visit(
    _ selection: KeySelection, of search: Search?, _ take: (inout Row, Search?) throws(SQLError) -> Bool
  ) throws(SQLError) -> KeySelection? {
    let columns = search?.columns ?? scan.columns
    var found = exchange(&run.storedRow, with: [])
    defer { run.storedRow = found }
    found.assign(count: columns.width) { _ in .null }
    switch selection {
    case .points(let keys):
      for number in keys.indices {
        let place = scan.isBackward ? keys.count - 1 - number : number
        guard try tablet.read(columns.use, at: keys[place], into: &found) else {
          try run.charge(1)
          continue
        }
        rowsRead += 1
        try run.charge(rowOf: columns.size(of: found))
        if try take(&found, search) || number == keys.count - 1 { continue }
        return .points(Array(scan.isBackward ? keys[..<place] : keys[(place + 1)...]))
      }
      return nil
    case .ranges(let ranges):
      try run.charge(2 * ranges.count)
      let end = try tablet.scan(
        columns.use, ranges, isBackward: scan.isBackward, versionsMax: run.workLeft, into: &found
      ) {
        row throws(SQLError) in
        rowsRead += 1
        try run.charge(rowOf: columns.size(of: row))
        return try take(&row, search)
      }
      try run.charge(end.versionCount / 2)
      let rest = remaining > 0 ? end.rest(of: ranges, isBackward: scan.isBackward) : []
      return rest.isEmpty ? nil : .ranges(rest)
    }
  }
}
