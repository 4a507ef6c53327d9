import Keys
import Operations
import Planner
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
  /// Estimated.
  package var rows: Int
  var width: Int
  /// What the counters call it; nil for what a tablet does, of which only the result is seen.
  var step: String?
  /// Set once it was to run.
  package var actual: ExecutionCounters.Step?
  var children: [ExplainNode] = []
  /// How often the gateway is expected to wait for another region, for this node alone.
  var remoteReads = 0
  /// What it is to the node above, where that has it in an expression: `SubPlan`, `SubPlan 1`.
  var subplan: (relationship: String, name: String)?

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

  /// The cost of a row, by which clients compare plans of this server with one another.
  private static let rowCost = 0.01
  var totalCost: Double {
    children.reduce(Double(rows) * Self.rowCost) { $0 + $1.totalCost }
  }
}

extension ExplainNode {
  /// A node that yields about what its child does.
  init(_ type: String, over child: ExplainNode, step: String? = nil) {
    self.init(
      title: type, members: [("Node Type", type)], rows: child.rows, width: child.width, step: step, children: [child])
  }

  /// - Parameter mode: `Simple`, or `Partial` for a tablet's groups and `Finalize` for their merging.
  func aggregated(by keys: [String], mode: String = "Simple", rows: Int, step: String?) -> ExplainNode {
    ExplainNode(
      title: (mode == "Simple" ? "" : mode + " ") + (keys.isEmpty ? "Aggregate" : "HashAggregate"),
      members: [("Node Type", "Aggregate"), ("Strategy", keys.isEmpty ? "Plain" : "Hashed"), ("Partial Mode", mode)],
      details: keys.isEmpty ? [] : [.init(name: "Group Key", value: .list(keys))], rows: rows, width: width, step: step,
      children: [self])
  }

  /// Shows what a scan's relation is called in the query, where that is another name.
  package mutating func rename(to alias: String) {
    guard let place = members.firstIndex(where: { $0.name == "Alias" }), members[place].value != alias else { return }
    members[place].value = alias
    title += " \(Deparser.quoted(alias))"
  }

  /// Shows that a scan of an index goes against its order.
  mutating func turnBackward() {
    guard let place = members.firstIndex(where: { $0.name == "Scan Direction" }) else { return }
    members[place].value = "Backward"
    title.replace("Scan using", with: "Scan Backward using", maxReplacements: 1)
  }

  /// Takes over what the steps gave.
  package mutating func fill(from counters: ExecutionCounters) {
    if let step {
      actual = counters[step] ?? (counters.hasWholeWrite.load(ordering: .relaxed) ? nil : ExecutionCounters.Step())
      details += counters.meter(of: step).figures.details
      if let count = actual?.rowsRead { details.append(.init(name: "Storage Rows Read", value: .number(count))) }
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

extension ExecutionCounters.Step {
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
      line += "  (cost=0.00..\(Self.fixed(node.totalCost, 2)) rows=\(node.rows) width=\(node.width))"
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

  private func members(of node: ExplainNode) -> ExplainDocument.Members {
    var members: ExplainDocument.Members = node.members.map { ($0.name, .text($0.value)) }
    if let subplan = node.subplan {
      members += [("Parent Relationship", .text(subplan.relationship)), ("Subplan Name", .text(subplan.name))]
    }
    members += [("Parallel Aware", .literal("false")), ("Async Capable", .literal("false"))]
    if showsCosts {
      members += [
        ("Startup Cost", .literal("0.00")), ("Total Cost", .literal(Self.fixed(node.totalCost, 2))),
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
    let rounded = Int64(min(max(value, 0) * scale + 0.5, 1e15))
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
