import Expressions
import Keys
import Schema
import Tablet
import Values

/// What a foreign key of `child` does about keys of `table` that went away.
struct ReferenceAction {
  var kind: ReferentialAction
  var table: TableDescriptor
  var child: TableDescriptor
  var key: ForeignKey
  var keys: [GoneKeys.Key]

  var rows: ReferencingRows { ReferencingRows(child, key, keys) }

  /// The positions in `child` that `SET NULL` or `SET DEFAULT` sets.
  var columnsSet: [Int] { keys[0].new == nil && !key.columnsSetOnDelete.isEmpty ? key.columnsSetOnDelete : key.columns }

  func isOfSameKey(as other: ReferenceAction) -> Bool { child.id == other.child.id && key.name == other.key.name }
}

extension ReferenceAction {
  /// Without an index each part costs a scan.
  private static let (indexedKeysMax, scannedKeysMax) = (128, 2_000)

  /// Its rows in parts of few keys, where a referring row is compared with one key after the other: to find its new key, or
  /// because a key has several columns.
  func parts(in catalog: CatalogSnapshot, _ evaluation: EvaluationContext) throws(SQLError) -> [ReferencingRows] {
    guard keys.count > Self.indexedKeysMax else { return [rows] }
    let givesKeys = kind == .cascade && keys[0].new != nil
    guard givesKeys || key.columns.count > 1 else { return [rows] }
    // A session would take each part for a statement.
    if kind != .noAction, kind != .restrict, catalog.needsSession(toWrite: child) { return [rows] }
    // A later part must not meet the rows of an earlier one, nor have its own where those move to.
    if givesKeys, [key.columns, child.keyPositions].contains(where: { passesValuesOn(in: $0, evaluation) }) {
      return [rows]
    }
    var size = Self.indexedKeysMax
    if case .ranges([child.range(of: key.scope)]) = try ReferencingRows(child, key, [keys[0]]).path(in: catalog) {
      size = Self.scannedKeysMax
    }
    return stride(from: 0, to: keys.count, by: size).map {
      ReferencingRows(child, key, Array(keys[$0...].prefix(size)))
    }
  }

  /// Whether one row has got the old values of another in some of the key's columns.
  private func passesValuesOn(in columns: [Int], _ evaluation: EvaluationContext) -> Bool {
    let places = key.columns.indices.filter { columns.contains(key.columns[$0]) }
    func comparable(_ value: (Int) -> Datum?) -> GroupKey {
      GroupKey(places.map { (value($0) ?? .null).groupable(as: child.columns[key.columns[$0]].type.kind) })
    }
    var (left, taken): (Set<GroupKey>, [GroupKey]) = ([], [])
    for gone in keys where !places.isEmpty {
      // A value that the referring column cannot hold is no old one.
      let (old, new) = (comparable { gone.old[$0] }, comparable { try? gone.new?[$0].evaluate(row: [], evaluation) })
      if old == new { continue }
      left.insert(old)
      taken.append(new)
    }
    return taken.contains(where: left.contains)
  }
}

extension CatalogSnapshot {
  func needsSession(toWrite table: TableDescriptor) -> Bool {
    !table.triggers.isEmpty || table.hasRoutineChecks || hasPartitionTriggers(table)
  }
}

extension [ReferenceAction] {
  /// Adds the action's keys to an earlier one of its foreign key, so that one search serves both.
  mutating func merge(_ action: ReferenceAction) {
    // A search travels in one message.
    guard let index = lastIndex(where: action.isOfSameKey), self[index].keys.count < 100_000 else {
      return append(action)
    }
    self[index].keys += action.keys
  }
}

/// Stands in for the index that a foreign key lacks, during one statement. Without it, each link of a chain would cost a scan
/// of the referring table.
///
/// Rows may have come since it was read. So the actions that it has served run once more at the end, together, with a scan.
struct ReferenceLookup {
  private struct Name: Hashable {
    var child: TableID
    var key: String
  }

  private var scanCounts: [Name: Int] = [:]
  /// The document keys of the referring rows, by the encoded key that they refer to.
  private var rows: [Name: [[UInt8]: [[UInt8]]]] = [:]
  private var served: [ReferenceAction] = []

  /// So many scans cost about as much as reading the table once.
  private static let scansMax = 16
  private static let rowsMax = 500_000

  /// - Returns: the document keys of the rows that an action concerns; nil where it has to search for them.
  mutating func keys(for action: ReferenceAction, _ writes: DependentWrites) async throws(SQLError) -> [[UInt8]]? {
    // A trigger that keeps its row would fire again in the last scan.
    guard action.child.triggers.isEmpty, !writes.catalog.hasPartitionTriggers(action.child) else { return nil }
    guard action.keys[0].new == nil, action.kind == .cascade || action.kind == .setNull,
      case .ranges([action.child.wholeRange]) = try action.rows.path(in: writes.catalog)
    else { return nil }
    let name = Name(child: action.child.id, key: action.key.name)
    scanCounts[name, default: 0] += 1
    guard scanCounts[name, default: 0] > Self.scansMax else { return nil }
    if rows[name] == nil { rows[name] = try await Self.read(action.child, by: action.key, writes) }
    served.merge(action)
    return action.keys.flatMap { rows[name]?[$0.encoded] ?? [] }.sorted(by: KeyRange.isLess)
  }

  /// An action that it has served and that has not run with a scan since.
  mutating func takeServed() -> ReferenceAction? { served.popLast() }

  private static func read(
    _ child: TableDescriptor, by key: ForeignKey, _ writes: DependentWrites
  ) async throws(SQLError) -> [[UInt8]: [[UInt8]]] {
    let projection = (key.columns + child.keyPositions).map { Expression.column($0, child.columns[$0].type) }
    let read = TableRead(
      table: child.id, schemaVersion: child.version, selection: .ranges([child.wholeRange]),
      pipeline: RowPipeline(filter: nil, output: .rows(projection: projection, limit: rowsMax)), isOrdered: false)
    let batches = try await writes.carrier.read(read, locking: nil, deadline: writes.deadline)
    var rows: [[UInt8]: [[UInt8]]] = [:]
    while let batch = try await batches.next() {
      for row in batch {
        let documentKey = try child.documentKey(keyValues: Array(row[key.columns.count...]))
        rows[GoneKeys.encoded(Array(row[..<key.columns.count])), default: []].append(documentKey)
      }
    }
    return rows
  }
}
