import Expressions
import Keys
import Plan
import Schema
import SessionState
import Values

/// What plans depend on beside their statement and its values.
package struct PlanningContext: Sendable {
  package var catalog: CatalogSnapshot
  package var settings: PlanSettings
  /// False leaves whole scans, and joins in the order of the text.
  package var optimizes: Bool
  /// Whether the statement may read as of an earlier time.
  package var readsPast: Bool
  /// The gateway.
  package var node: NodeID?
  package var isOfCursor = false

  package init(catalog: CatalogSnapshot, settings: PlanSettings, optimizes: Bool, readsPast: Bool) {
    self.catalog = catalog
    self.settings = settings
    self.optimizes = optimizes
    self.readsPast = readsPast
  }
}

/// What all trees of one statement share while they are planned: the numbers of columns and parameters, and what is known of them.
final class Planning {
  let context: PlanningContext
  let values: KnownValues
  let joinSides = JoinSides()
  private(set) var parameterCount: Int
  /// By the ids of the columns.
  private(set) var facts: [ColumnFacts] = []
  private var types: [SQLType] = []
  private var knownSharedValues: [[Int]: SharedValues] = [:]
  /// Estimates that other values of the parameters would change.
  private(set) var probes: [ValueProbe] = []
  /// When scans find their rows in the gateway's region, and whether this plan relies on that (`NearPartitions`).
  var nearPremises = NearPremises()
  let assumesNearRows: Bool
  /// Set to record what the rules do.
  var rewrites: [Rewrite]?
  private(set) var hasFailed = false
  /// Bounds the search. Once it is used up, the optimizer compares no more alternatives.
  private var effortLeft = 5_000

  var catalog: CatalogSnapshot { context.catalog }

  init(_ context: PlanningContext, _ values: KnownValues, parameterCount: Int, assumesNearRows: Bool = false) {
    self.assumesNearRows = assumesNearRows
    self.context = context
    self.values = values
    self.parameterCount = parameterCount
  }

  private(set) lazy var usesExchanges =
    context.optimizes && !context.readsPast && context.settings.disabledRule != .exchange
    && (catalog.nodes.count > 1 || context.settings.forcesExchange)

  /// Whether some of a relation's rows have no replica in the gateway's region.
  func isDistant(_ relation: TableDescriptor) -> Bool {
    guard let own = context.node.flatMap({ catalog.nodes[$0]?.place }), catalog.tablespaces[relation.tablespace] != nil
    else { return false }
    return catalog.parts(of: relation).contains { part in
      !part.tablet.replicas.contains { replica in
        catalog.nodes[replica.node].map { $0.place.cloud == own.cloud && $0.place.region == own.region } == true
      }
    }
  }

  /// Takes effort for one alternative.
  func mayCompare() -> Bool {
    effortLeft -= 1
    return context.optimizes && effortLeft > 0 && !Task.isCancelled
  }

  /// What a method costs beside its work.
  func penalty(_ method: PlanSettings.Method) -> Double {
    context.settings.disabledMethods.contains(method) ? Cost.disabled : 0
  }

  func newColumn(_ type: SQLType, _ known: ColumnFacts = ColumnFacts()) -> PlanColumn {
    facts.append(known)
    types.append(type)
    return PlanColumn(types.count - 1, type)
  }

  /// A column for the values of an expression.
  func newColumn(for value: Expression) -> PlanColumn {
    guard case .column(let id, _) = value else {
      return newColumn(value.type, ColumnFacts(distinctCount: selectivity.distinctCount(of: value)))
    }
    return newColumn(value.type, facts[id].detached)
  }

  /// The column that an expression is, if it sorts and compares as that column does.
  func column(_ value: Expression) -> PlanColumn? {
    guard case .column(let id, let type) = value, types[id].kind == type.kind,
      types[id].kind.hasSameOrder(as: type.kind)
    else { return nil }
    return PlanColumn(id, types[id])
  }

  func newParameter() -> Int {
    parameterCount += 1
    return parameterCount - 1
  }

  /// Notes a broken invariant. It ends the statement with an error, and a debug build at once.
  func fail(_ what: String) {
    assertionFailure(what)
    hasFailed = true
  }

  /// Nil where the two columns have no common values.
  func sharedValues(of left: Int, _ right: Int) -> SharedValues? {
    guard let first = facts[left].statistics, let second = facts[right].statistics, !first.common.isEmpty,
      !second.common.isEmpty
    else { return nil }
    let found = knownSharedValues[[left, right]] ?? SharedValues(first, second)
    knownSharedValues[[left, right]] = found
    return found
  }

  func add(_ probe: ValueProbe) { probes.append(probe) }

  func add(_ lookup: NearLookup) {
    if !nearPremises.lookups.contains(where: lookup.isSame) { nearPremises.lookups.append(lookup) }
  }

  /// Over the ids of columns.
  var selectivity: Selectivity { Selectivity(columns: facts, values: values) }
}
