import CatalogChanges
import Keys
import Mutants
import Operations
import Plan
import Schema
import Synchronization
import Values

/// Tells which values of a regional table's keys can have no rival in another region ("Regional tables" on the page about writes).
struct SparedProbes: Sendable {
  /// What becomes of the claims of one batch.
  struct Verdict {
    /// Those that need a probe.
    var claims = GlobalClaims()
    fileprivate var generated: Set<GeneratedValues.Value> = []
    /// By sequence, the greatest value among the claims.
    fileprivate var marks: [TableID: Int64] = [:]
  }

  /// All nodes know that the mark of a sequence is at least this.
  private final class SpreadMark: Sendable {
    let value = Mutex<Int64?>(nil)
  }

  private let table: TableDescriptor
  private let keys: [GeneratedKey]
  private let statement: WritingStatement
  private let dataPlane: any DataPlane
  private let deadline: Deadline?

  /// Nil for a table that is not regional.
  init?(in table: TableDescriptor, _ executor: Executor) throws(SQLError) {
    guard table.isRegional else { return nil }
    self.table = table
    keys = table.generatedKeys
    statement = try executor.writingStatement
    dataPlane = executor.dataPlane
    deadline = executor.deadline
  }

  /// A writer asks when it has stored the entries. So it knows of each mark whose claim was probed before.
  func judge(_ claims: GlobalClaims) -> Verdict {
    var verdict = Verdict()
    let catalog = dataPlane.catalogIsCurrent ? dataPlane.catalog : nil
    let isAligned = table.regionalRule?.alignedFrom != nil && statement.deferred.scattered.isEmpty
    let kept = claims.filter { index, row in
      if table.decidesRegion(index) {
        if case .column? = table.regionalRule?.source { return false }
        if isAligned, table.regionalRule?.positions.contains(where: { row[$0].isNull }) == false { return false }
      }
      if let key = keys.first(where: { $0.index == index.relation }), isNew(in: row, key, by: catalog, &verdict) {
        return false
      }
      for key in table.regionalRule?.numberedKeys ?? [] where key.index == index.relation {
        guard let number = Self.number(row[key.position]), Rule.suppliedKeysRaiseMarks.holds else { continue }
        verdict.marks[key.sequence] = max(verdict.marks[key.sequence] ?? number, number)
      }
      return true
    }
    verdict.claims = kept
    return verdict
  }

  private func isNew(in row: Row, _ key: GeneratedKey, by catalog: CatalogSnapshot?, _ verdict: inout Verdict) -> Bool {
    let value = GeneratedValues.Value(of: key, in: row)
    guard statement.generated?.contains(value) == true, verdict.generated.insert(value).inserted else { return false }
    guard let id = key.sequence else { return true }
    guard let sequence = catalog?.counting(id), sequence.sequence?.ascends == true, let mark = sequence.mark,
      let number = Self.number(row[key.position])
    else { return false }
    return number > mark
  }

  /// Returns when no node spares the probe for one of these claims' values any more.
  func raiseMarks(of verdict: Verdict) async throws(SQLError) {
    for (sequence, value) in verdict.marks.sorted(by: { $0.key < $1.key }) {
      if let spread = spreadMark(of: sequence)?.value.withLock({ $0 }), spread >= value { continue }
      let wanted = max(value, dataPlane.catalog.anyTable(sequence)?.mark ?? value)
      _ = try await dataPlane.change(.raiseMark(of: sequence, to: wanted), deadline: deadline)
      spreadMark(of: sequence)?.value.withLock { $0 = max($0 ?? wanted, wanted) }
    }
  }

  /// Call it once the batch has its values.
  func settle(_ verdict: Verdict) { statement.generated?.remove(verdict.generated) }

  private func spreadMark(of sequence: TableID) -> SpreadMark? {
    dataPlane.catalog.derived.value(for: sequence) { SpreadMark() }
  }

  private static func number(_ value: Datum) -> Int64? {
    if case .int8(let number)? = value.exactly(as: .int8) { number } else { nil }
  }
}
