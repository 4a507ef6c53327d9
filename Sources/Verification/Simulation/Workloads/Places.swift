/// The two tablespaces in which workloads put partitions and regional tables. Any three nodes may hold them.
enum Places {
  static let names = ["place_1", "place_2"]

  static var definitions: [String] {
    let block = #"{"cloud": "sim", "region": "*", "zone": "*", "min_num_replicas": 3}"#
    let rule = #"'{"num_replicas": 3, "placement_blocks": [\#(block)]}'"#
    return names.map { "CREATE TABLESPACE \($0) WITH (replica_placement = \(rule))" }
  }
}
