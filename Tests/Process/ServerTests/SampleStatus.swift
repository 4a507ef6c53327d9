import Foundation
import Server

/// What `/status` says of a cluster, as its JSON.
enum SampleStatus {
  /// - Parameters:
  ///   - places: of nodes 1, 2, …, each `cloud.region.zone`.
  ///   - tablespaces: each with its options.
  ///   - tables: each with its tablespace, and the nodes of its tablet, first the one that leads. One without nodes is in
  ///     tablet 2, which is shared.
  ///   - shared: the nodes of tablet 2.
  ///   - former: tables that left tablet 2.
  static func document(
    _ places: [String], tablespaces: [(String, [String: String])] = [], tables: [(String, String, [Int])],
    shared: [Int] = [1, 2, 3], former: [String] = [], silent: Set<Int> = []
  ) throws -> StatusDocument {
    func tablet(_ id: Int, _ table: String?, _ tablespace: String, _ nodes: [Int]) -> [String: Any] {
      var tablet: [String: Any] = [
        "id": id, "tablespace": tablespace, "term": 1, "commitIndex": 9, "bytes": 1000, "requestsPerSecond": 0,
        "leader": nodes[0],
        "replicas": nodes.map { ["node": $0, "lag": 0, "joining": false, "reader": false] as [String: Any] },
      ]
      if let table { tablet["table"] = "public.\(table)" }
      return tablet
    }
    let own = tables.enumerated().filter { !$1.2.isEmpty }
    let document: [String: Any] = [
      "formerRows": former.map { ["table": "public.\($0)", "tablet": 2] as [String: Any] }, "node": 1,
      "catalogVersion": 7, "replicationFactor": 3, "balancing": true,
      "nodes": places.enumerated().map { position, place -> [String: Any] in
        let names = place.split(separator: ".").map(String.init)
        return [
          "id": position + 1, "cloud": names[0], "region": names[1], "zone": names[2], "sql": "h:1", "rpc": "h:2",
          "http": "h:3", "live": !silent.contains(position + 1), "leaving": false, "silentSeconds": 0, "leaders": 0,
          "replicas": 0, "damaged": 0, "busyPercent": 0, "idlePercent": 0, "catalogVersion": 7,
        ]
      },
      "tablespaces": tablespaces.map { name, options -> [String: Any] in
        ["name": name, "options": options.sorted { $0.key > $1.key }.map { ["name": $0.key, "value": $0.value] }]
      },
      "tables": tables.enumerated().map { position, table -> [String: Any] in
        [
          "id": 16_384 + position, "schema": "public", "name": table.0, "tablespace": table.1, "tablets": 1,
          "tabletIDs": [table.2.isEmpty ? 2 : position + 3],
          "tabletsToLeave": table.2.isEmpty && table.1 != "pg_default" ? [2] : [Int](),
        ]
      },
      "tablets": [tablet(2, nil, "pg_default", shared)]
        + own.map { position, table in tablet(position + 3, table.0, table.1, table.2) },
    ]
    return try JSONDecoder().decode(
      StatusDocument.self, from: try JSONSerialization.data(withJSONObject: document))
  }

  static let euAndUS = ["aws.eu.a", "aws.eu.b", "aws.eu.c", "aws.us.a", "aws.us.b", "aws.us.c"]
}
