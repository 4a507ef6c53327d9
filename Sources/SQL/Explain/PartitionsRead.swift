import Binder
import Executor
import Expressions
import Plan
import Schema
import Values

/// The partitions that a scan reads, as EXPLAIN names them.
struct PartitionsRead {
  private let table: TableDescriptor
  private let catalog: CatalogSnapshot
  /// Nil for a table without partitions, and where its keys do not list them.
  private(set) var partitions: [TableDescriptor]?
  /// Whether it reads all of their rows.
  private(set) var isWhole = false

  /// Where they are chosen while the statement runs, it names all that may be read.
  init(of table: TableDescriptor, by keys: KeyPlan, _ scans: ScanDescriber) {
    self.table = table
    catalog = scans.executor.catalog
    guard table.partitioning != nil, keys.alternatives.isEmpty, let numbers = Self.numbers(in: [keys], scans) else {
      return
    }
    partitions = catalog.partitions(of: table, numbered: numbers)
    isWhole = keys.isWhole(of: table)
  }

  /// Those that any of several reads reaches.
  init(of table: TableDescriptor, byAnyOf reads: [KeyPlan], _ scans: ScanDescriber) {
    self.table = table
    catalog = scans.executor.catalog
    guard table.partitioning != nil, let numbers = Self.numbers(in: reads, scans) else { return }
    partitions = catalog.partitions(of: table, numbered: numbers)
  }

  private static func numbers(in reads: [KeyPlan], _ scans: ScanDescriber) -> Set<Int16>? {
    var numbers: Set<Int16> = []
    for keys in reads.flatMap({ $0.alternatives.isEmpty ? [$0] : $0.alternatives }) {
      guard case .values(let choices)? = keys.candidates.first else { return nil }
      for choice in choices {
        if scans.isVarying(choice) {
          guard let possible = choice.partitionNumbers else { return nil }
          numbers.formUnion(possible)
        } else {
          guard let value = try? choice.evaluate(row: [], scans.executor.evaluation) else { return nil }
          if case .int2(let number) = value { numbers.insert(number) }
        }
      }
    }
    return numbers
  }

  /// The partition if it is one, or else the table.
  var relation: TableDescriptor { partitions?.count == 1 ? partitions?.first ?? table : table }

  /// Those that the user has declared, and that may be read; nil for a table without any.
  var declared: [TableDescriptor]? {
    guard table.partitioning != nil, table.regionalRule == nil else { return nil }
    return (partitions ?? catalog.partitions(of: table)).filter { $0.partition?.partitioning == nil }
  }

  func name(ofIndex index: String, in partition: TableDescriptor? = nil) -> String {
    let parts = catalog.parts(ofPartition: partition ?? relation).map(\.part)
    return parts.first { $0.role.isIndex && $0.source == index && $0.state != .missing }?.name ?? index
  }

  /// - Parameter areOfKey: whether the conditions are on the columns of a key, of which the partition's number is the first.
  func details(conditions: [String], areOfKey: Bool = true, shown: ([String]) -> String) -> [ExplainNode.Detail] {
    var details: [ExplainNode.Detail] = []
    if let partitions, partitions.count != 1 {
      let names = partitions.map { Deparser.quoted($0.name) }
      details.append(.init(name: "Partitions", value: names.isEmpty ? .text("none") : .list(names)))
    }
    let own = partitions == nil || !areOfKey ? conditions : Array(conditions.dropFirst())
    return own.isEmpty ? details : details + [.init(name: "Index Cond", value: .text(shown(own)))]
  }
}
