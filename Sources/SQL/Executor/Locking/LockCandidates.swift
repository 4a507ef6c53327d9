import Expressions
import Keys
import Plan
import Schema
import SessionRegistry
import Values

/// The document keys of the next rows that a query may lock, in its order; nil at the end. `count` says about how many are wanted.
typealias LockCandidates = (_ count: Int) async throws(SQLError) -> [[UInt8]]?

extension Executor {
  /// Where the table or an index has the query's order, each call reads only as far as it is asked to.
  /// - Parameters:
  ///   - pipeline: its rows end with the table's primary key.
  ///   - mayIncludeOthers: whether the first candidates may fail the filter. A read drops such rows for less than a lock does.
  /// - Returns: nil where no row can match.
  func lockCandidates(
    of locked: LockedScan, _ pipeline: RowPipeline, mayIncludeOthers: Bool
  ) async throws(SQLError) -> LockCandidates? {
    let plan = locked.scan
    let table = plan.access.table
    let isSorted = locked.sort.isEmpty
    let direction = plan.direction ?? .forward
    var rows: any Operator
    switch plan.access {
    case .index(let path) where isSorted && path.isOneRead:
      try requireReadable(path.index)
      guard let selection = try path.keys.selection(in: path.relation, evaluation) else { return nil }
      count(Scan(path.relation.id))
      let entries = pages(
        of: path.relation, selection, path.entryFilter?.foldConstants(evaluation), direction, leadingTo: table,
        by: Array(path.index.layout(of: table).primaryKeyPositions))
      if path.isWholeCondition { return entries }
      var includesOthers = mayIncludeOthers
      return { count throws(SQLError) in
        guard let keys = try await entries(count) else { return nil }
        if exchange(&includesOthers, with: false) { return keys }
        let key = table.keyPositions.map { Expression.column($0, table.columns[$0].type) }
        let passing = self.tableRead(
          table, .points(keys.sorted(by: KeyRange.isLess)),
          RowPipeline(filter: pipeline.filter, output: .rows(projection: key, limit: nil)), direction: nil)
        return keys.filter(Set(try table.documentKeys(try await self.allRows(of: passing))).contains)
      }
    case .index(let path):
      guard let found = try await open(path, pipeline, direction: plan.direction) else { return nil }
      rows = found
    case .table(_, let keys):
      guard let selection = try selection(of: keys, in: table) else { return nil }
      count(Scan(table, keys, isOrdered: plan.direction != nil))
      if isSorted {
        return pages(of: table, selection, pipeline.filter, direction, leadingTo: table, by: table.keyPositions)
      }
      rows = AwaitedRows(try await read(tableRead(table, selection, pipeline, direction: plan.direction)))
    case .indexOnly: throw SQLError(.internalError, "a scan of an index alone cannot lock rows")
    }
    if !isSorted, case .rows(let projection, _) = pipeline.output {
      // No LIMIT here: which of the first rows can be locked is not known yet.
      rows = SortOperator(rows, RowSorter(keys: locked.sort, types: projection.map(\.type)), Run(self))
    }
    let keyCount = table.keyPositions.count
    return { [rows] _ throws(SQLError) in
      try await rows.nextRows()?.map { row throws(SQLError) in
        try table.documentKey(keyValues: Array(row.suffix(keyCount)))
      }
    }
  }

  /// Reads a relation in key order, each call behind the last key of the call before.
  /// - Parameter positions: the relation's columns that have the primary key of `table`.
  private func pages(
    of relation: TableDescriptor, _ selection: KeySelection, _ filter: Expression?, _ direction: ScanDirection,
    leadingTo table: TableDescriptor, by positions: [Int]
  ) -> LockCandidates {
    let projection = (positions + relation.keyPositions).map { Expression.column($0, relation.columns[$0].type) }
    var rest: KeySelection? = selection
    return { count throws(SQLError) in
      guard let selection = rest.take(), selection.firstKey != nil else { return nil }
      let pipeline = RowPipeline(filter: filter, output: .rows(projection: projection, limit: count))
      let rows = try await self.allRows(of: self.tableRead(relation, selection, pipeline, direction: direction))
      guard let last = rows.last else { return nil }
      if rows.count == count {
        let key = try relation.documentKey(keyValues: Array(last.dropFirst(positions.count)))
        rest = selection.beyond(key, direction)
      }
      return try rows.map { row throws(SQLError) in try table.documentKey(keyValues: Array(row.prefix(positions.count)))
      }
    }
  }
}

extension KeySelection {
  /// The keys that a scan meets after a document.
  fileprivate func beyond(_ key: [UInt8], _ direction: ScanDirection) -> KeySelection {
    var rest = KeyRange.everything
    if direction == .backward { rest.upper = key } else { rest.lower = KeyRange.successor(ofPrefix: key) ?? rest.upper }
    switch self {
    case .points(let keys): return .points(keys.filter(rest.contains))
    case .ranges(let ranges): return .ranges(ranges.intersection(rest))
    }
  }
}
