import Expressions
import Plan
import Schema
import Values

/// Estimates how many rows a relation yields in one run.
struct RowEstimator {
  let planning: Planning

  /// Of a column of which nothing is known, as PostgreSQL's `DEFAULT_NUM_DISTINCT`.
  static let unknownDistinct = 200.0
  /// As in PostgreSQL, a recursion is taken to have so many steps.
  static let recursionSteps = 10.0
  private static let rowsMax = 1e15

  func rows(of relation: Relation) -> Double {
    if let known = relation.rowCount { return known }
    let rows = min(Self.rowsMax, max(1, estimate(relation)))
    relation.rowCount = rows
    return rows
  }

  private func estimate(_ relation: Relation) -> Double {
    switch relation.operation {
    case .scan(let scan): return scan.proposedCount ?? rows(of: scan)
    case .source(let source): return source.rowCount
    case .filter(let conditions):
      if case .join = relation.input.operation, let graph = JoinGraph(relation, planning) { return graph.rows }
      return rows(of: relation.input) * planning.selectivity.fraction(of: conditions)
    case .join: return JoinGraph(relation, planning)?.rows ?? 1
    case .group(let group):
      let count = groupCount(group.keys.map(\.value), of: rows(of: relation.input))
      return count * Double(group.sets?.sets.count ?? 1)
    case .unique(let columns):
      return groupCount(relation.columns.filter { columns.contains($0.id) }.map(\.value), of: rows(of: relation.input))
    case .expand: return 10 * rows(of: relation.input)
    case .limit(let limit):
      let all = rows(of: relation.input)
      let skipped = limit.keepsSkippedRows ? 0 : planning.values.count(limit.offset) ?? 0
      return min(all, rowsRead(by: limit, of: all)) - skipped
    case .setOperation(let operation):
      return operation.kind == .union ? relation.inputs.map(rows).reduce(0, +) : rows(of: relation.inputs[0])
    case .lock: return rows(of: relation.inputs[0])
    case .compute, .call, .initPlan, .window, .sort, .barrier, .readAhead, .present: return rows(of: relation.input)
    }
  }

  private func rows(of scan: Relation.Scan) -> Double {
    let conditions = scan.conditionsOnTable
    let selectivity = Selectivity(columns: scan.facts.columns, values: planning.values)
    let rows = scan.facts.rowCount * selectivity.fraction(of: conditions)
    return scan.findsOneRow(in: planning.catalog) ? min(1, rows) : rows
  }

  /// The rows of its input that a limit reads.
  func rowsRead(by limit: RowLimit, of rows: Double) -> Double {
    guard let count = limit.limit, planning.values.value(of: count)?.isNull != true else { return rows }
    // A limit that is set while the statement runs is mostly that of a page.
    return (planning.values.count(count) ?? 20) + (planning.values.count(limit.offset) ?? 0)
  }

  /// Different combinations of some values among so many rows.
  func groupCount(_ keys: [Expression], of rows: Double) -> Double {
    let selectivity = planning.selectivity
    var count = 1.0
    var plain: [(column: Int, fraction: Double)] = []
    for key in keys {
      let own = selectivity.distinctCount(of: key) ?? Self.unknownDistinct
      if let column = key.plainColumn {
        plain.append((column, 1 / max(1, own)))
      } else {
        count = min(rows, count * own)
      }
    }
    return max(1, min(rows, count / selectivity.fraction(ofEqualities: plain)))
  }

  /// Of a function in FROM.
  static func rows(of call: Expression, _ values: KnownValues) -> Double {
    guard case .call(let id, let arguments, _) = call, let function = FunctionCatalog.function(id), function.returnsSet
    else { return 1 }
    if function.name == "unnest" {
      return if case .array(let array)? = values.value(of: arguments[0]) { Double(array.elements.count) } else { 10 }
    }
    guard function.name == "generate_series" else { return 20 }
    let numbers = arguments.compactMap { argument -> Double? in
      let value = values.value(of: argument)
      guard case .interval(let step)? = value else { return value?.position }
      return (30 * Double(step.months) + Double(step.days)) * 86_400e6 + Double(step.microseconds)
    }.filter(\.isFinite)
    guard numbers.count == arguments.count, numbers.last != 0 || numbers.count == 2 else { return 100 }
    return min(rowsMax, max(1, (numbers[1] - numbers[0]) / (numbers.count > 2 ? numbers[2] : 1) + 1))
  }
}
