import Binder
import Executor
import Expressions
import Keys
import Plan
import Schema
import Values

/// Describes how a scan reaches its rows, with all that its tablets do.
struct ScanDescriber {
  let executor: Executor
  let isVerbose: Bool
  /// Whether the statement's parameters have no values.
  let isGeneric: Bool
  /// The texts of the parameters that the plan sets.
  var parameterNames: [Int: String] = [:]

  func deparser(_ columns: [String]) -> Deparser { deparser(verbatim: columns.map(Deparser.quoted)) }

  func deparser(verbatim texts: [String]) -> Deparser {
    var deparser = Deparser(verbatim: texts)
    deparser.parameters = parameterNames
    return deparser
  }

  func shownName(_ table: TableDescriptor) -> String {
    let name = Deparser.quoted(table.name)
    return isVerbose || table.schema != "public" ? "\(Deparser.quoted(table.schema)).\(name)" : name
  }

  /// - Parameter search: the one that proposes its rows.
  func describe(_ access: TableScan.Access, filter: Expression?, isOrdered: Bool, proposedBy search: NearestScan? = nil)
    -> ExplainNode
  {
    var node = scan(access, filter: filter, isOrdered: isOrdered, proposedBy: search)
    let reads: [KeyPlan] = search.map { [$0.keys] } ?? access.searches.map(\.keys)
    let read = PartitionsRead(of: search?.table ?? access.table, byAnyOf: reads, self)
    let index = node.members.first { $0.name == "Index Name" }?.value
    node.partitions = read.declared?.map { partition in
      (partition.name, index.map { read.name(ofIndex: $0, in: partition) })
    }
    return node
  }

  private func scan(_ access: TableScan.Access, filter: Expression?, isOrdered: Bool, proposedBy search: NearestScan?)
    -> ExplainNode
  {
    if let search {
      let deparser = deparser(search.table.columns.map(\.name))
      var node = indexScan("Index Scan", using: search.index.name, on: search.table, of: search.table)
      addRead(of: PartitionsRead(of: search.table, by: search.keys, self).partitions ?? [search.table], to: &node)
      node.add("Order By", deparser.text(search.distance))
      node.addFilter("Storage Filter", filter, besides: [], deparser)
      return node
    }
    switch access {
    case .table(let table, let keys): return scan(table, keys, filter: filter, isOrdered: isOrdered)
    case .index(let path): return scan(path, filter: filter, isIndexOnly: false)
    case .indexOnly(let path): return scan(path, filter: filter, isIndexOnly: true)
    }
  }

  /// - Parameter relation: the table, or its only partition that is read.
  private func indexScan(_ type: String, using index: String, on relation: TableDescriptor, of table: TableDescriptor)
    -> ExplainNode
  {
    var node = ExplainNode(type)
    node.title += " using \(Deparser.quoted(index)) on \(shownName(relation))"
    node.members += [
      ("Scan Direction", "Forward"), ("Index Name", index), ("Relation Name", relation.name), ("Alias", table.name),
    ]
    return node
  }

  /// The branches of an OR, each by its own key, and the rows that they lead to.
  private func scan(_ table: TableDescriptor, anyOf ways: [RowChoice], filter: Expression?) -> ExplainNode {
    var union = ExplainNode("BitmapOr")
    union.children = ways.map { way in
      var (name, found) =
        switch way {
        case .keys(let keys): (table.primaryKey.constraintName, scan(table, keys, filter: nil))
        case .index(let path): (path.index.name, scan(alone: path, filter: nil, isIndexOnly: false))
        }
      found.title = "Bitmap Index Scan on \(Deparser.quoted(name))"
      found.members = [("Node Type", "Bitmap Index Scan"), ("Index Name", name)]
      return found
    }
    var rows = ExplainNode("Bitmap Heap Scan", on: shownName(table))
    rows.members += [("Relation Name", table.name), ("Alias", table.name)]
    rows.addFilter("Storage Filter", filter, besides: [], deparser(table.columns.map(\.name)))
    rows.children = ways.count == 1 ? union.children : [union]
    return rows
  }

  /// A read of entries, and of the rows that they lead to.
  private func scan(_ path: IndexPath, filter: Expression?, isIndexOnly: Bool) -> ExplainNode {
    if path.isOneRead { return scan(alone: path, filter: filter, isIndexOnly: isIndexOnly) }
    return scan(path.table, anyOf: [.index(path)] + path.others, filter: filter)
  }

  private func scan(alone path: IndexPath, filter: Expression?, isIndexOnly: Bool) -> ExplainNode {
    let type = isIndexOnly ? "Index Only Scan" : "Index Scan"
    let entries = deparser(verbatim: path.relation.columns.map { shownColumn($0.name, of: path) })
    let read = PartitionsRead(of: path.table, by: path.keys, self)
    let index = read.name(ofIndex: path.index.name)
    var node = indexScan(type, using: index, on: read.relation, of: path.table)
    let terms = path.termCondition?.conjuncts.map { deparser(path.table.columns.map(\.name)).text($0) }
    let conditions = terms ?? (path.keys.isWhole ? [] : conditions(of: path.keys, path.relation, entries))
    node.details += read.details(conditions: conditions, areOfKey: terms == nil) { $0.shown }
    if isIndexOnly {
      node.addFilter("Storage Filter", filter, besides: conditions, entries)
    } else {
      node.addFilter("Index Filter", path.entryFilter, besides: conditions, entries)
      let deparser = self.deparser(path.table.columns.map(\.name))
      node.addFilter("Storage Filter", filter, besides: conditions, deparser)
    }
    addReach(of: path.keys, path.relation, in: read, to: &node)
    if !isIndexOnly { addRead(of: read.partitions ?? [path.table], to: &node) }
    return node
  }

  /// An expression's column is named by the expression already.
  private func shownColumn(_ name: String, of path: IndexPath) -> String {
    path.index.keys.contains { $0.column == nil && $0.sql == name } ? name : Deparser.quoted(name)
  }

  private func selection(of keys: KeyPlan, _ table: TableDescriptor) -> KeySelection? {
    isVarying(keys) ? nil : (try? keys.selection(in: table, executor.evaluation)).flatMap { $0 }
  }

  /// Whether the keys are known only while the statement runs.
  private func isVarying(_ keys: KeyPlan) -> Bool { keys.expressions.contains(where: isVarying) }

  func isVarying(_ value: Expression) -> Bool {
    value.contains {
      if case .parameter(let number, _) = $0 { isGeneric || parameterNames[number] != nil } else { false }
    }
  }

  private func tabletCount(of table: TableDescriptor) -> Int { executor.dataPlane.catalog.parts(of: table).count }

  /// How many of the table's tablets are asked; in a subquery that may depend on the row around it.
  private func addReach(of keys: KeyPlan, _ table: TableDescriptor, in read: PartitionsRead, to node: inout ExplainNode)
  {
    guard !isVarying(keys) else { return addRead(of: read.partitions ?? [table], to: &node) }
    let selection = selection(of: keys, table)
    let reached = selection.map { executor.dataPlane.tabletCount(of: $0, in: table) } ?? 0
    addRead(from: (selection?.asRanges ?? []).flatMap { executor.catalog.tablets(in: $0) }.map(\.id), to: &node)
    node.details.append(.init(name: "Tablets", value: .text("\(reached) of \(tabletCount(of: table))")))
  }

  private func addRead(of relations: [TableDescriptor], to node: inout ExplainNode) {
    addRead(from: relations.flatMap(Regions(executor: executor).tablets), to: &node)
  }

  private func addRead(from tablets: [TabletID], to node: inout ExplainNode) {
    node.tablets.formUnion(tablets)
    if tablets.contains(where: Regions(executor: executor).isRemote) { node.remoteReads += 1 }
  }

  /// A read of a table's rows, with all that its tablets do.
  private func scan(_ table: TableDescriptor, _ keys: KeyPlan, filter: Expression?, isOrdered: Bool = false)
    -> ExplainNode
  {
    let read = PartitionsRead(of: table, by: keys, self)
    let (name, index) = (shownName(read.relation), read.name(ofIndex: table.primaryKey.constraintName))
    let selection = selection(of: keys, table)
    let deparser = self.deparser(table.columns.map(\.name))
    var node: ExplainNode
    var conditions: [String] = []
    if !isOrdered, keys.isWhole || read.isWhole || selection == table.allKeys {
      if read.isWhole { conditions = self.conditions(of: keys, table, deparser) }
      node = ExplainNode("Seq Scan", on: name)
      node.members += [("Relation Name", read.relation.name), ("Alias", table.name)]
    } else {
      conditions = self.conditions(of: keys, table, deparser)
      node = indexScan("Index Scan", using: index, on: read.relation, of: table)
    }
    node.details += read.details(conditions: conditions) { $0.shown }
    node.addFilter("Storage Filter", filter, besides: conditions, deparser)
    addReach(of: keys, table, in: read, to: &node)
    return node
  }

  private func conditions(of keys: KeyPlan, _ table: TableDescriptor, _ deparser: Deparser) -> [String] {
    if !keys.alternatives.isEmpty {
      return ["(\(keys.alternatives.map { conditions(of: $0, table, deparser).shown }.joined(separator: " OR ")))"]
    }
    var parts: [String] = []
    func column(_ index: Int) -> (Expression, isShown: Bool) {
      let position = table.primaryKey.columns[index].column
      // The tie of a unique index is no column of the table.
      return (.column(position, table.columns[position].type), !table.isIndex || table.columns[position].name != "tie")
    }
    func text(of bound: KeyPlan.Bound) -> String {
      guard !isGeneric, case .call(let id, _, _) = bound.value, id == .prefixStart || id == .prefixEnd else {
        return deparser.text(bound.value.usualTimeBound)
      }
      return deparser.text(bound.value.foldConstants(executor.evaluation))
    }
    func add(_ lower: [KeyPlan.Bound], _ upper: [KeyPlan.Bound], on expression: Expression) {
      let name = deparser.text(expression)
      for bound in lower { parts.append("(\(name) \(bound.isInclusive ? ">=" : ">") \(text(of: bound)))") }
      for bound in upper { parts.append("(\(name) \(bound.isInclusive ? "<=" : "<") \(text(of: bound)))") }
    }
    for (index, candidate) in keys.candidates.enumerated() {
      let (expression, isShown) = column(index)
      guard isShown else { continue }
      switch candidate {
      case .values(let values) where values.count == 1:
        parts.append("(\(deparser.text(expression)) = \(deparser.text(values[0])))")
      case .values(let values): parts.append(deparser.text(.inList(expression, values)))
      case .elements(let array):
        parts.append("(\(deparser.text(expression)) = ANY (\(deparser.text(array))))")
      case .null: parts.append(deparser.text(.isNull(expression)))
      case .span(let span): add(span.lower, span.upper, on: expression)
      }
    }
    if keys.candidates.count < table.primaryKey.columns.count {
      add(keys.lower, keys.upper, on: column(keys.candidates.count).0)
    }
    return parts
  }
}

extension [String] {
  /// Conditions that must all hold.
  var shown: String { count == 1 ? self[0] : "(\(joined(separator: " AND ")))" }
}

extension ExplainNode {
  /// What is tested of each row; not what the keys that are read say already.
  fileprivate mutating func addFilter(
    _ name: String, _ filter: Expression?, besides conditions: [String], _ deparser: Deparser
  ) {
    let tested = (filter?.conjuncts ?? []).map(deparser.text).filter { !conditions.contains($0) }
    if !tested.isEmpty { details.append(.init(name: name, value: .text(tested.shown))) }
  }
}
