import Executor
import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// Tells which regions a statement asks. A tablet's leader is expected at its preferred replica.
struct Regions {
  let executor: Executor

  private var catalog: CatalogSnapshot { executor.catalog }

  var areSeveral: Bool { catalog.nodes.keys.contains(where: isRemote) }

  func isRemote(_ tablet: TabletID) -> Bool {
    !catalog.isGlobal(tablet) && catalog.tablets[tablet]?.members.first.map(isRemote) ?? false
  }

  private func isRemote(_ node: NodeID) -> Bool {
    guard let own = catalog.nodes[ProcessID.node(of: executor.facts.processID)], let other = catalog.nodes[node] else {
      return false
    }
    return own.regionName != other.regionName
  }

  /// Those with rows or entries of a table, an index or a partition.
  func tablets(of relation: TableDescriptor) -> [TabletID] {
    leaves(of: relation).flatMap { catalog.tablets(of: $0) }.map(\.id)
  }

  private func leaves(of relation: TableDescriptor) -> [TableDescriptor] {
    guard catalog.isPartitioned(relation) else { return catalog.leaves(of: relation) }
    return catalog.partitions(of: relation).filter { $0.partition?.partitioning == nil }
  }

  /// The regions that a statement may wait for, apart from its triggers and functions.
  /// - Parameter read: the tablets of its scans.
  func names(askedBy plan: PhysicalStatement, reading read: Set<TabletID>, _ scans: ScanDescriber) -> [String] {
    var reach = Reach(read: read)
    if plan.writes, !plan.body.subqueries.isEmpty, !scans.isGeneric {
      // Its snapshot also covers the plans by which it tests a changed row again.
      let scope = ReadScope(of: plan, in: catalog, executor.evaluation).keys
      reach.read.formUnion(scope.flatMap { catalog.tablets(in: $0) }.map(\.id))
    }
    let inWith = plan.changes.compactMap { if case .change(let body) = $0.rows { body } else { nil } }
    for body in [plan.body] + inWith {
      switch body {
      case .insert(let insert):
        for target in targets(of: insert, scans) {
          add(.insert, of: target, to: &reach)
          if case .update(let set, _) = insert.onConflict { add(.update(set.map(\.column)), of: target, to: &reach) }
        }
      case .change(let change):
        for write in change.clauses.compactMap({ Write($0.action) }) {
          let choosesPartition =
            !isPlacedByWriter(change.table) && write.sets(catalog.allPartitionKeyPositions(of: change.table))
          for target in leaves(of: change.table) where choosesPartition || !read.isDisjoint(with: tablets(of: target)) {
            add(write, of: target, to: &reach)
          }
        }
      case .select, .explain, .utility, .routine: break
      }
    }
    // Every node reads a global table itself, and has to hear of its writes.
    if reach.written.contains(where: catalog.isGlobal) { return Set(catalog.nodes.values.map(\.regionName)).sorted() }
    let own = catalog.nodes[ProcessID.node(of: executor.facts.processID)]?.regionName
    let leaders = reach.read.compactMap { catalog.isGlobal($0) ? own : regionsOfVoters(of: $0).first }
    // Which of the other regions completes a majority first is not known.
    let majorities = reach.written.map(regionsOfVoters).flatMap { all in
      2 * all.count { $0 == all.first } > all.count ? [all[0]] : all
    }
    return Set(leaders + majorities).sorted()
  }

  private func regionsOfVoters(of tablet: TabletID) -> [String] {
    (catalog.tablets[tablet]?.replicas ?? []).filter(\.isVoter).compactMap { catalog.nodes[$0.node]?.regionName }
  }

  // MARK: Writes

  private struct Reach {
    var read: Set<TabletID>
    /// Also those where it only locks rows, since a commit logs its locks.
    var written: Set<TabletID> = []
    var followed: [TableID: Set<Write>] = [:]
  }

  private enum Write: Hashable {
    case insert
    case update([Int])
    case delete

    init?(_ action: ChangeAction) {
      switch action {
      case .nothing: return nil
      case .insert: self = .insert
      case .update(let assignments): self = .update(assignments.map(\.column))
      case .delete: self = .delete
      }
    }

    /// Whether it may bring a new value to one of these columns, and whether it may take one away.
    func sets(_ columns: [Int]) -> Bool { self == .insert || changes(columns) }
    func removes(_ columns: [Int]) -> Bool { self == .delete || changes(columns) }

    private func changes(_ columns: [Int]) -> Bool {
      if case .update(let assigned) = self { assigned.contains(where: columns.contains) } else { false }
    }
  }

  private func add(_ write: Write, of target: TableDescriptor, to reach: inout Reach) {
    guard reach.followed[target.id, default: []].insert(write).inserted else { return }
    let indexes = target.indexes.compactMap { catalog.tables[$0.relation] }
    reach.written.formUnion(([target] + indexes).flatMap(tablets))
    let table = catalog.shape(of: target)
    for key in catalog.globalKeys(of: table) where target.partition.map({ key.numbers.contains($0.number) }) == true {
      let values =
        key.index.userKeys(of: table).map(\.expression) + [key.index.predicate?.expression].compactMap(\.self)
      guard write.sets(values.flatMap(\.columnsUsed)), table.probes(key.index) else { continue }
      reach.read.formUnion(catalog.partitions(of: table, numbered: Set(key.numbers)).flatMap(tablets))
    }
    for link in ForeignKeyLink.all(of: target, in: catalog) {
      if link.isToReferenced {
        let isByProxy = catalog.tables[link.key.referencedTable]?.keyLayout.hasProxyLocks == true
        if write.sets(link.key.columns), !isByProxy { reach.written.formUnion(tablets(of: link.other)) }
      } else if write.removes(link.key.referencedColumns) {
        reach.read.formUnion(tablets(of: link.other))
        let action: Write = write == .delete && link.key.onDelete == .cascade ? .delete : .update(link.key.columns)
        for other in leaves(of: link.other) where link.hasAction { add(action, of: other, to: &reach) }
      }
    }
  }

  /// Also where rows follow their parents: these are expected in the writer's region.
  private func isPlacedByWriter(_ table: TableDescriptor) -> Bool {
    if case .column? = table.regionalRule?.source { false } else { table.isRegional }
  }

  /// The table, or the partitions that can get the rows.
  private func targets(of insert: PhysicalInsert, _ scans: ScanDescriber) -> [TableDescriptor] {
    if isPlacedByWriter(insert.table) {
      return [catalog.region(of: insert.table, writtenAt: ProcessID.node(of: executor.facts.processID))].compactMap(
        \.self)
    }
    guard case .values(let rows) = insert.source else { return leaves(of: insert.table) }
    let positions = catalog.allPartitionKeyPositions(of: insert.table)
    var numbers: Set<Int16> = []
    for row in rows {
      let known = positions.compactMap { position -> (position: Int, value: Datum)? in
        guard case .value(let value) = row[position], !value.isVolatile, !value.hasPlaceholder(),
          !scans.isVarying(value)
        else { return nil }
        return (try? value.evaluate(row: [], executor.evaluation)).map { (position, $0) }
      }
      guard let finder = PartitionFinder(of: insert.table, by: known.map(\.position), in: catalog) else {
        return leaves(of: insert.table)
      }
      numbers.formUnion(finder.numbers(for: known.map(\.value)))
    }
    return catalog.partitions(of: insert.table, numbered: numbers)
  }
}
