import Keys
import Schema
import SessionState
import Values

/// One thing that statements of `AlterWorkload` set, such as a table's tablespace or whether it has some index.
struct Aspect: Hashable, Comparable {
  var name: String
  /// By their numbers. The aspect means nothing once one of them is dropped.
  var tables: [Int] = []

  init(_ name: String, of tables: Int...) {
    self.name = name
    self.tables = tables
  }

  static func < (a: Self, b: Self) -> Bool { a.name < b.name }
}

/// The value of each aspect in one catalog. Tables are called `t<number>_…`, whatever they are renamed to.
struct CatalogFacts {
  static let present = "there"

  private(set) var values: [String: String] = [:]
  private(set) var tables: [Int: TableDescriptor] = [:]
  /// Aspects that are on their way from one value to another, or that faults set too.
  private(set) var undecided: Set<String> = []
  /// What no order of the statements explains.
  private(set) var problem: String?

  /// Without those of the databases that restores made.
  static func objects(of catalog: CatalogSnapshot) -> [TableDescriptor] {
    catalog.tables.values.filter { !$0.isOfOtherDatabase }.sorted { $0.id < $1.id }
  }

  init(_ catalog: CatalogSnapshot) {
    for tablespace in catalog.tablespaces.values { values[tablespace.name] = Self.present }
    for object in Self.objects(of: catalog) {
      switch object.kind {
      case .table:
        guard let number = Self.number(ofTable: object.name), !object.isIndex else { continue }
        if tables.updateValue(object, forKey: number) != nil { problem = "table \(number) is there twice" }
        note(object, "t\(number)", catalog)
      case .view: values[object.name] = Self.present
      case .partition:
        values[object.name] = Self.present
        noteTablespace(of: object, "\(object.name) tablespace", catalog)
      case .domain(let domain): for check in domain.checks { values[check.name] = Self.present }
      case .enumeration(let labels): for label in labels { values[label.name] = Self.present }
      case .function(let function):
        values["function is strict"] = function.isStrict ? Self.present : nil
        values["function is stable"] = function.volatility == .stable ? Self.present : nil
      case .sequence:
        guard object.name == "counter", let sequence = object.sequence else { continue }
        values["increment"] = sequence.increment == 1 ? nil : "\(sequence.increment)"
        values["maximum"] = sequence.maximum == .max ? nil : "\(sequence.maximum)"
      case .composite, .range, .collation, .installedExtension, .auxiliary: break
      case .schema, .materializedView, .shared: break
      }
    }
  }

  private static func number(ofTable name: String) -> Int? {
    name.hasPrefix("t") ? Int(name.dropFirst().prefix { $0 != "_" }) : nil
  }

  private mutating func note(_ table: TableDescriptor, _ name: String, _ catalog: CatalogSnapshot) {
    values["\(name) name"] = table.name
    values["\(name) is aside"] = table.schema == "public" ? nil : Self.present
    values["\(name) comment"] = table.comments[.whole]
    values["\(name) lacks its key"] = table.hasUserKey ? nil : Self.present
    values["\(name) skips foreign keys"] = table.skipsForeignKeys ? Self.present : nil
    noteTablespace(of: table, "\(name) tablespace", catalog)
    for column in table.visibleColumns { note(column, of: table, name, catalog) }
    for constraint in table.checks.map(\.name) + table.foreignKeys.map(\.name) { values[constraint] = Self.present }
    for index in table.indexes {
      if index.state == .ready { values[index.name] = Self.present } else { undecided.insert(index.name) }
    }
    // The name of a partition ends with its range.
    let ranges = catalog.partitions(of: table).map { $0.name.split(separator: "_").last }
    if Set(ranges).count != ranges.count { problem = "two partitions of \(table.name) have the same range" }
  }

  private mutating func note(
    _ column: ColumnDescriptor, of table: TableDescriptor, _ name: String, _ catalog: CatalogSnapshot
  ) {
    switch column.name.first {
    case "k": values["\(name) has a narrow key"] = column.type.kind == .int4 ? Self.present : nil
    case "b":
      values["\(name) type"] = TypeCatalog.format(column.type)
      values["\(name) not null"] = column.isNotNull ? Self.present : nil
      values["\(name) column comment"] = table.comments[.column(column.id)]
      if case .expression(_, let sql)? = column.defaultValue {
        values["\(name) default"] = String(sql.drop { !$0.isNumber }.prefix { $0.isNumber })
      }
    case "c": values["\(name) column name"] = column.name
    case "d":
      let rules = column.domain.flatMap { catalog.columnDomain($0.type) }?.rules
      if column.domain?.rules.map(\.check?.name) != rules?.map(\.check?.name) {
        problem = "\(table.name) has other rules than its domain"
      }
    case "x": values[column.name] = Self.present
    default: break
    }
  }

  private mutating func noteTablespace(of object: TableDescriptor, _ aspect: String, _ catalog: CatalogSnapshot) {
    let name = catalog.tablespaces[object.tablespace]?.name ?? TablespaceDescriptor.clusterName
    values[aspect] = name
    // Faults move relations between these two.
    let other = SimulatedCluster.tablespace
    if catalog.tablespace(named: other) != nil, [other, TablespaceDescriptor.clusterName].contains(name) {
      undecided.insert(aspect)
    }
  }
}
