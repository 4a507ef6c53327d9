import Binder
import Executor
import Keys
import Operations
import Plan
import Schema
import Values

/// One node of a plan as EXPLAIN shows it.
package struct ExplainNode {
  /// As in the text form: `Index Scan using t_pkey on t`.
  var title: String
  /// Members of the forms for programs: `Node Type`, `Relation Name`, …
  package var members: [(name: String, value: String)]
  /// Lines below the title.
  package var details: [Detail] = []
  var estimate = Estimate.unknown
  var width = 0
  /// The operators whose rows and whose reads it shows; nil for what a tablet does, of which only the result is seen.
  var counted: PlanNode?
  var reads: PlanNode?
  /// Set once it was to run.
  package var actual: ExecutionCounters.Count?
  var children: [ExplainNode] = []
  /// How often the gateway is expected to wait for another region, for this node alone.
  var remoteReads = 0
  /// Those that this node alone may read.
  var tablets: Set<TabletID> = []
  /// What it is to the node above, where that has it in an expression: `SubPlan`, `SubPlan 1`.
  var subplan: (relationship: String, name: String)?
  /// For the scan of a partitioned table: the partitions that it may read, each with its own name for the scan's index.
  var partitions: [(name: String, index: String?)]?

  package struct Detail {
    package enum Value {
      case text(String)
      case number(Int)
      case milliseconds(Double)
      case list([String])
    }
    package var name: String
    package var value: Value

    package init(name: String, value: Value) {
      self.name = name
      self.value = value
    }

    package var line: String {
      switch value {
      case .text(let text): "\(name): \(text)"
      case .number(let number): "\(name): \(number)"
      case .milliseconds(let time): "\(name): \(ExplainWriter.fixed(time, 3)) ms"
      case .list(let items): "\(name): \(items.joined(separator: ", "))"
      }
    }

    var member: (name: String, value: ExplainDocument.Value) {
      switch value {
      case .text(let text): (name, .text(text))
      case .number(let number): (name, .literal(String(number)))
      case .milliseconds(let time): (name, .literal(ExplainWriter.fixed(time, 3)))
      case .list(let items): (name, .list(items))
      }
    }
  }

  var rows: Int { estimate.rows == 0 ? 0 : Int(min(max(1, estimate.rows.rounded()), 1e15)) }
  var allTablets: Set<TabletID> { children.reduce(tablets) { $0.union($1.allTablets) } }
  var allRemoteReads: Int { children.reduce(remoteReads) { $0 + $1.allRemoteReads } }

  /// Whether PostgreSQL shows a condition on such a node's rows as one of its lines.
  var takesFilter: Bool {
    let type = members[0].value
    return !details.contains { $0.name == "Filter" }
      && (type.hasSuffix("Scan") || ["Result", "Aggregate", "Hash Join", "Nested Loop"].contains(type))
  }
}

extension ExplainNode {
  init(_ type: String, on relation: String? = nil) {
    self.init(title: relation.map { "\(type) on \($0)" } ?? type, members: [("Node Type", type)])
  }

  /// A node that yields about what its child does.
  init(_ type: String, over child: ExplainNode) {
    self.init(type)
    estimate = child.estimate
    width = child.width
    children = [child]
  }

  init(join type: JoinType, isHashed: Bool, of sides: [ExplainNode]) {
    let kind =
      switch type {
      case .inner: "Inner"
      case .left, .single: "Left"
      case .full: "Full"
      case .semi: "Semi"
      case .anti: "Anti"
      case .exists, .array, .quantified: "Mark"
      }
    self.init(isHashed ? "Hash Join" : "Nested Loop")
    if !type.isInner { title = "\(isHashed ? "Hash" : "Nested Loop") \(kind) Join" }
    members.append(("Join Type", kind))
    children = sides
  }

  /// With the estimates and the counts of an operator.
  func standing(for plan: PlanNode) -> ExplainNode {
    var node = self
    node.estimate = plan.estimate
    node.counted = plan
    return node
  }

  mutating func add(_ name: String, _ text: String) { details.append(.init(name: name, value: .text(text))) }

  /// - Parameter mode: `Simple`, or `Partial` for a tablet's groups and `Finalize` for their merging.
  func aggregated(by keys: [String], mode: String = "Simple", isSorted: Bool = false) -> ExplainNode {
    var node = ExplainNode("Aggregate", over: self)
    node.title =
      (mode == "Simple" ? "" : mode + " ")
      + (keys.isEmpty ? "Aggregate" : isSorted ? "GroupAggregate" : "HashAggregate")
    node.members += [("Strategy", keys.isEmpty ? "Plain" : isSorted ? "Sorted" : "Hashed"), ("Partial Mode", mode)]
    if !keys.isEmpty { node.details = [.init(name: "Group Key", value: .list(keys))] }
    return node
  }

  /// Bytes that PostgreSQL takes a row to have where it knows no better.
  static func width(of types: [SQLType]) -> Int {
    types.reduce(0) { sum, type in
      let length = Int(TypeCatalog.entry(type.kind).length)
      if length > 0 { return sum + length }
      return if case .length(let count) = type.modifier { sum + Int(count) + 4 } else { sum + 32 }
    }
  }

  /// Shows what a scan's relation is called in the query, where that is another name.
  package mutating func rename(to alias: String) {
    guard let place = members.firstIndex(where: { $0.name == "Alias" }), members[place].value != alias else { return }
    members[place].value = alias
    // A partition has its table as its alias, unless the query names it.
    if members.contains(where: { $0.name == "Relation Name" && $0.value == alias }) { return }
    title += " \(Deparser.quoted(alias))"
  }

  /// As PostgreSQL shows the scan of a partitioned table: one scan for each partition. Programs look for their names there.
  /// A scan reads all of its partitions at once, so only the node above them has counts.
  fileprivate var byPartition: ExplainNode {
    guard let partitions else { return self }
    var scans = partitions.map { partition in
      var scan = self
      scan.partitions = nil
      for (place, member) in members.enumerated() {
        if member.name == "Relation Name" { scan.members[place].value = partition.name }
        if member.name == "Index Name" { scan.members[place].value = partition.index ?? member.value }
      }
      return scan
    }
    if scans.count == 1 { return scans[0] }
    func isOfScan(_ detail: Detail) -> Bool { ["Cond", "Filter", "Order By"].contains(where: detail.name.hasSuffix) }
    for place in scans.indices {
      scans[place].members.insert(("Parent Relationship", "Member"), at: 1)
      scans[place].details = details.filter(isOfScan)
      scans[place].children = children.filter { $0.subplan == nil }
      scans[place].estimate.rows /= Double(partitions.count)
      scans[place].estimate.total = max(estimate.startup, estimate.total / Double(partitions.count))
      scans[place].actual = nil
      scans[place].subplan = nil
    }
    var append = ExplainNode("Append", over: self)
    append.details = details.filter { !isOfScan($0) }
    append.actual = actual
    append.subplan = subplan
    append.children = children.filter { $0.subplan != nil } + scans
    return append
  }

  /// Shows that a scan of an index goes against its order.
  mutating func turnBackward() {
    guard let place = members.firstIndex(where: { $0.name == "Scan Direction" }) else { return }
    members[place].value = "Backward"
    title.replace("Scan using", with: "Scan Backward using", maxReplacements: 1)
  }

  /// Takes over what the operators gave.
  package mutating func fill(from counters: ExecutionCounters) {
    let figures = reads.map { counters.meter(of: $0).figures.details } ?? []
    // The tablets count no rows where they lock them, or where a leader runs a whole write.
    let isUncounted = !figures.isEmpty || counters.hasWholeWrite.load(ordering: .relaxed)
    actual = counted.flatMap { counters[$0] ?? (isUncounted ? nil : ExecutionCounters.Count()) }
    details += figures
    if let count = reads.flatMap({ counters[$0]?.rowsRead }) {
      details.append(.init(name: "Storage Rows Read", value: .number(count)))
    }
    for index in children.indices { children[index].fill(from: counters) }
  }
}

extension ReadMeter.Figures {
  /// Sums over all runs; nothing where no tablet was asked.
  package var details: [ExplainNode.Detail] {
    let trips = ExplainNode.Detail(name: "Storage Round Trips", value: .number(roundTrips))
    if requests == 0 { return roundTrips == 0 ? [] : [trips] }
    return [
      .init(name: "Storage Nodes", value: .list(nodes.map(\.rawValue).sorted().map { "\($0)" })), trips,
      .init(name: "Storage Read Requests", value: .number(requests)),
      .init(name: "Storage Rows Read", value: .number(rowsRead)),
      .init(name: "Storage Rows Returned", value: .number(rowsReturned)),
    ] + (rowsCached > 0 ? [.init(name: "Column Cache Rows", value: .number(rowsCached))] : [])
  }
}

extension ExecutionCounters.Count {
  /// As PostgreSQL shows them: of one run, in milliseconds.
  fileprivate var startTime: Double { Double(first) / 1_000 / Double(max(1, runs)) }
  fileprivate var totalTime: Double { Double(total) / 1_000 / Double(max(1, runs)) }
  fileprivate var rowsOfRun: Int { (rows + runs / 2) / max(1, runs) }
}

/// Writes plans in PostgreSQL's text form, and puts them together for the others.
package struct ExplainWriter {
  package var showsCosts: Bool
  package var isAnalyze: Bool
  package var showsTiming: Bool

  package init(showsCosts: Bool, isAnalyze: Bool, showsTiming: Bool) {
    self.showsCosts = showsCosts
    self.isAnalyze = isAnalyze
    self.showsTiming = showsTiming
  }

  package func text(_ node: ExplainNode) -> [String] {
    var lines: [String] = []
    write(node, at: 0, isRoot: true, into: &lines)
    return lines
  }

  /// - Parameter start: where its line begins.
  private func write(_ node: ExplainNode, at start: Int, isRoot: Bool = false, into lines: inout [String]) {
    var start = start
    if let name = node.subplan?.name {
      lines.append(String(repeating: " ", count: start) + name)
      start += 2
    }
    let arrow = isRoot ? "" : String(repeating: " ", count: start) + "->  "
    var line = arrow + node.title
    if showsCosts {
      line +=
        "  (cost=\(Self.fixed(node.estimate.startup, 2))..\(Self.fixed(node.estimate.total, 2)) rows=\(node.rows) width=\(node.width))"
    }
    if isAnalyze {
      if let actual = node.actual, actual.runs > 0 {
        let time = showsTiming ? "time=\(Self.fixed(actual.startTime, 3))..\(Self.fixed(actual.totalTime, 3)) " : ""
        line += " (actual \(time)rows=\(actual.rowsOfRun) loops=\(actual.runs))"
      } else if node.actual != nil {
        line += " (never executed)"
      }
    }
    lines.append(line)
    let below = isRoot ? 2 : start + 6
    let indent = String(repeating: " ", count: below)
    lines += node.details.map { indent + $0.line }
    // PostgreSQL has what runs first above, and what runs for each row below.
    let first = node.children.filter { $0.subplan?.relationship == "InitPlan" }
    let others = node.children.filter { $0.subplan?.relationship != "InitPlan" }
    for child in first + others { write(child, at: below, into: &lines) }
  }

  // MARK: - For programs

  /// - Parameter summary: what is said of the whole statement.
  package func document(_ node: ExplainNode, summary: [ExplainNode.Detail]) -> ExplainDocument {
    ExplainDocument(
      members: [("Plan", .plan(members(of: node)))] + summary.map(\.member))
  }

  private func members(of given: ExplainNode) -> ExplainDocument.Members {
    let node = given.byPartition
    var members: ExplainDocument.Members = node.members.map { ($0.name, .text($0.value)) }
    if let subplan = node.subplan {
      members += [("Parent Relationship", .text(subplan.relationship)), ("Subplan Name", .text(subplan.name))]
    }
    members += [("Parallel Aware", .literal("false")), ("Async Capable", .literal("false"))]
    if showsCosts {
      members += [
        ("Startup Cost", .literal(Self.fixed(node.estimate.startup, 2))),
        ("Total Cost", .literal(Self.fixed(node.estimate.total, 2))),
        ("Plan Rows", .literal("\(node.rows)")), ("Plan Width", .literal("\(node.width)")),
      ]
    }
    if isAnalyze, let actual = node.actual {
      if showsTiming {
        members += [
          ("Actual Startup Time", .literal(Self.fixed(actual.startTime, 3))),
          ("Actual Total Time", .literal(Self.fixed(actual.totalTime, 3))),
        ]
      }
      members += [("Actual Rows", .literal("\(actual.rowsOfRun)")), ("Actual Loops", .literal("\(actual.runs)"))]
    }
    members += node.details.map(\.member)
    if !node.children.isEmpty { members.append(("Plans", .plans(node.children.map { self.members(of: $0) }))) }
    return members
  }

  static func fixed(_ value: Double, _ digits: Int) -> String {
    let scale = digits == 2 ? 100.0 : 1_000.0
    let rounded = Int64(value.isNaN ? 0 : min(max(value, 0) * scale + 0.5, 1e15))
    let (whole, rest) = rounded.quotientAndRemainder(dividingBy: Int64(scale))
    let fraction = String(rest)
    return "\(whole)." + String(repeating: "0", count: digits - fraction.count) + fraction
  }
}

extension ExplainNode {
  /// Changes the texts of all details, here and below.
  package mutating func mapTexts(_ map: (String) -> String) {
    for (place, detail) in details.enumerated() {
      if case .text(let text) = detail.value { details[place].value = .text(map(text)) }
      if case .list(let items) = detail.value { details[place].value = .list(items.map(map)) }
    }
    for place in children.indices { children[place].mapTexts(map) }
  }
}
