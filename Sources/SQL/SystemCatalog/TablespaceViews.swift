import Keys
import PlacementRules
import Plan
import Schema
import Values

/// Tablespaces, as PostgreSQL's catalog has them, and what each survives.
enum TablespaceViews {
  static let all = [tablespace, survival]

  /// What is not in a tablespace that was made is in the cluster's, which has a rule only if it was given one.
  private static func names(in catalog: CatalogSnapshot) -> [(id: TableID, name: String)] {
    let made = catalog.tablespaces.values.filter { $0.id != TablespaceDescriptor.clusterID }
    return [(TablespaceDescriptor.clusterID, TablespaceDescriptor.clusterName)]
      + made.map { ($0.id, $0.name) }.sorted { $0.0 < $1.0 }
  }

  static let tablespace = VirtualTable("pg_tablespace", ["oid", "spcname", "spcowner", "spcoptions", "spcacl"]) {
    input in
    names(in: input.catalog).map { id, name in
      let options = input.catalog.tablespaces[id]?.options.map { Datum.text("\($0.name)=\($0.value)") }
      return [
        .oid(id.rawValue), .text(name), .owner, options.map { .array(ArrayValue($0, of: .text)) } ?? .null,
        input.acl(input.catalog.tablespaceObject(id).access.grants),
      ]
    }
  }

  static let survival = VirtualTable(
    schema: "sys", name: "tablespaces", oid: 15_004,
    columns: [
      ("tablespace_name", .text), ("relations", .int8), ("tablets", .int8), ("places", .text), ("survives", .text),
      ("stops_without", .text),
    ]
  ) { input in
    let catalog = input.catalog
    let catalogVoters = await input.dataPlane.clusterStatus().nodes.filter(\.votesOnCatalog).map(\.node.place)
    let all = Set(catalog.tables.values.flatMap { catalog.parts(of: $0) }.map(\.tablet))
    return names(in: catalog).map { id, name in
      let relations = catalog.tables.values.filter { ($0.isStored || $0.partition != nil) && $0.tablespace == id }
      let tablets = all.filter { catalog.tablespace(of: $0) == id }
      let voters = tablets.map { tablet in
        tablet.replicas.filter(\.isVoter).compactMap { catalog.nodes[$0.node]?.place }
      }
      let survived = Survival.domains(survivedBy: voters, catalog: catalogVoters)
      let fatal = Set((voters + [catalogVoters]).flatMap(Survival.fatalDomains)).sorted()
      let places = Set(voters.joined().map(\.description)).sorted()
      return [
        .text(name), .int8(Int64(relations.count)), .int8(Int64(voters.count)),
        .text(places.joined(separator: ", ")),
        voters.isEmpty ? .null : .text(survived.map(\.rawValue).joined(separator: ", ")),
        voters.isEmpty ? .null : .text(fatal.joined(separator: ", ")),
      ]
    }
  }
}
