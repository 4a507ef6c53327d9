import Changes
import Keys
import Runtime
import Schema
import SessionState
import Values

/// The messages of one batch of changes. Subscribers that see the same columns of a change share its text.
struct Messages {
  private struct View: Hashable {
    var table: Int
    var role: RoleID
    var selection: [String]?
  }

  private struct Key: Hashable {
    var view: Int
    var place: Int
    var showsOld: Bool
  }

  private let batch: [LiveChange]
  private let tables: [TableBatch]
  private let catalog: CatalogSnapshot
  private let facts: SessionFacts
  private var views: [View: (number: Int, columns: [ChangedTable.Column])] = [:]
  private var texts: [Key: [UInt8]] = [:]
  private let share: MemoryShare
  private var byteCount = 0

  init(
    of batch: [LiveChange], _ tables: [TableBatch], in catalog: CatalogSnapshot, facts: SessionFacts,
    memory: MemoryBudget
  ) {
    share = MemoryShare(of: memory)
    self.batch = batch
    self.tables = tables
    self.catalog = catalog
    self.facts = facts
  }

  /// - Parameter answers: the numbers of the rows that pass each question of the audience.
  /// - Returns: nil where the batch has nothing for the listener.
  mutating func delivery(to listener: Audience.Listener, given answers: [Result<Set<Int>, SQLError>]) -> Delivery? {
    var found: [(place: Int, binding: Int, data: [UInt8])] = []
    var delivery = Delivery()
    for interest in listener.interests {
      do throws(SQLError) {
        found += try all(
          for: interest.binding, of: listener.role, table: interest.table,
          passing: try answers[interest.question].get(), from: listener.member.start)
      } catch  where error.state == .insufficientPrivilege {
        // A binding for all tables gets those that its role may read, and hears of a policy that may not run.
        if interest.binding.table != nil
          || !view(View(table: interest.table, role: listener.role, selection: nil)).columns.isEmpty
        {
          delivery.refusals.append((interest.binding.id, error))
        }
      } catch {
        delivery.failure = error
      }
    }
    if listener.interests.count > 1 { found.sort { ($0.place, $0.binding) < ($1.place, $1.binding) } }
    if delivery.failure == nil { delivery.changes = found.map { ($0.binding, $0.data) } }
    return found.isEmpty && delivery.refusals.isEmpty && delivery.failure == nil ? nil : delivery
  }

  /// - Parameters:
  ///   - numbers: those of the table's rows that the subscriber may get.
  ///   - start: it has the earlier transactions already.
  /// - Returns: with their places in the batch.
  private mutating func all(
    for binding: Binding, of role: RoleID, table: Int, passing numbers: Set<Int>, from start: StreamPosition
  )
    throws(SQLError) -> [(place: Int, binding: Int, data: [UInt8])]
  {
    if numbers.isEmpty { return [] }
    let view = view(View(table: table, role: role, selection: binding.columns))
    if view.columns.isEmpty { return [] }
    var found: [(place: Int, binding: Int, data: [UInt8])] = []
    for (index, place) in tables[table].places.enumerated() where numbers.contains(index + 1) {
      let change = batch[place]
      guard binding.kind ?? change.kind == change.kind, change.transaction.commit >= start else { continue }
      let key = Key(
        view: view.number, place: place, showsOld: tables[table].oldNumbers[place].map(numbers.contains) ?? true)
      // Each selection of columns has texts of its own, and each binding an entry for each of them.
      let text =
        if let known = texts[key] { known } else { try change.data(with: view.columns, showsOld: key.showsOld) }
      let total = byteCount + 64 + (texts[key] == nil ? text.capacity : 0)
      guard share.holds(total) else { throw ConnectionMemory.shortage }
      byteCount = total
      texts[key] = text
      found.append((place, binding.id, text))
    }
    return found
  }

  private mutating func view(_ view: View) -> (number: Int, columns: [ChangedTable.Column]) {
    if let known = views[view] { return known }
    let allowed = tables[view.table].columns(for: facts.rights(of: view.role, in: catalog))
    // A delete names its row by the key, also where the client has not selected that.
    let made = (views.count, allowed.filter { view.selection?.contains($0.name) ?? true || $0.isInPrimaryKey })
    views[view] = made
    return made
  }
}
