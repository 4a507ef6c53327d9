import Binder
import Keys
import Plan
import Schema
import Values

/// How PostgreSQL's catalog shows statistics objects.
enum StatisticsCatalog {
  static let objects = VirtualTable(
    "pg_statistic_ext",
    ["oid", "stxrelid", "stxname", "stxnamespace", "stxowner", "stxstattarget", "stxkeys", "stxkind", "stxexprs"]
  ) { input in
    let catalog = input.catalog
    return catalog.auxiliaries.compactMap { id, schema, auxiliary -> Row? in
      guard let object = catalog.tables[id], let own = object.statisticsObject else { return nil }
      let letters = own.kinds.map(\.letter) + (own.expressions.isEmpty ? [] : ["e"])
      let front: Row = [
        .oid(id.rawValue), .oid(own.table.rawValue), .text(auxiliary.name),
        .oid(RelationCatalog.schemaOID(schema, in: catalog)), object.ownerOID,
        .int4(own.target.map { Int32($0) } ?? -1),
      ]
      let rest: Row = [
        ConstraintCatalog.vector(catalog.listedColumns(of: own).map { $0.position + 1 }),
        .array(ArrayValue(letters.map(Datum.text), of: .quotedChar)),
        own.expressions.isEmpty ? .null : .text(own.expressions.joined(separator: ", ")),
      ]
      return front + rest
    }
  }
}

extension StatisticsObject.Kind {
  fileprivate var letter: String {
    switch self {
    case .distinctCounts: "d"
    case .dependencies: "f"
    case .commonValues: "m"
    }
  }
}

extension CatalogSnapshot {
  /// In the order of the table.
  fileprivate func listedColumns(of object: StatisticsObject) -> [(position: Int, name: String)] {
    let all = tables[object.table].map { columns(of: $0).columns } ?? []
    return all.indices.filter { !all[$0].isHidden && object.columns.contains(all[$0].name) }.map { ($0, all[$0].name) }
  }
}

extension CatalogNames {
  /// The value of `pg_get_statisticsobjdef`, also with the endings `_columns` and `_expressions`.
  func statisticsDefinition(_ oid: UInt32, for function: String) -> Datum {
    guard let object = catalog.tables[TableID(oid)], let own = object.statisticsObject else { return .null }
    if function.hasSuffix("_expressions") {
      return own.expressions.isEmpty ? .null : .array(ArrayValue(own.expressions.map { .text(naming($0)) }, of: .text))
    }
    let subjects =
      catalog.listedColumns(of: own).map { Deparser.quoted($0.name) }
      + own.expressions.map { naming($0.pretty.asIndexKey) }
    let list = subjects.joined(separator: ", ")
    if function.hasSuffix("_columns") { return .text(list) }
    var text = "CREATE STATISTICS \(Deparser.quoted(object.schema)).\(Deparser.quoted(object.plainName))"
    if !own.kinds.isEmpty, own.kinds != StatisticsObject.Kind.allCases {
      text += " (\(own.kinds.map(\.rawValue).joined(separator: ", ")))"
    }
    return .text("\(text) ON \(list) FROM \(name(of: own.table.rawValue, as: .regclass) ?? "?")")
  }
}
