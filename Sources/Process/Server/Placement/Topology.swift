import PlacementRules

/// Where the nodes of a local cluster pretend to be, and how far apart: the files in `cluster/topologies`.
package struct Topology: Equatable, Sendable {
  /// Of nodes 1, 2, ….
  package var places: [Place]
  /// Half a round trip between two regions, in milliseconds.
  package var distances: [Distance]

  package struct Distance: Equatable, Sendable {
    /// Each `region` or `cloud.region`.
    package var regions: [String]
    package var milliseconds: Int
  }

  /// - Throws: with the file, line and column of what is wrong.
  package init(yaml text: String, named name: String) throws(ConfigurationError) {
    let reader = YAMLReader(name: name)
    let root = try reader.root(of: text)
    let top = try reader.fields(root, ["nodes", "round_trips"], required: ["nodes"])
    places = []
    for node in try reader.list(top["nodes"]) {
      let fields = try reader.fields(node, ["cloud", "region", "zone"], required: ["cloud", "region", "zone"])
      places.append(
        Place(
          cloud: try reader.word(fields["cloud"]), region: try reader.word(fields["region"]),
          zone: try reader.word(fields["zone"])))
    }
    guard (1...9).contains(places.count) else {
      throw reader.error(top["nodes"], "a local cluster has 1 to 9 nodes, not \(places.count)")
    }
    distances = []
    for entry in try reader.list(top["round_trips"]) {
      let fields = try reader.fields(entry, ["between", "ms"], required: ["between", "ms"])
      var regions: [String] = []
      for region in try reader.list(fields["between"]) {
        let name = try reader.word(region)
        guard places.contains(where: { $0.isIn(region: name) }) else {
          throw reader.error(region, "no node is in region \(name)")
        }
        regions.append(name)
      }
      guard regions.count == 2 else { throw reader.error(fields["between"], "two regions are expected") }
      guard let roundTrip = Int(try reader.word(fields["ms"])), (0...2000).contains(roundTrip) else {
        throw reader.error(fields["ms"], "ms must be a whole number from 0 to 2000")
      }
      distances.append(Distance(regions: regions, milliseconds: roundTrip / 2))
    }
  }

  /// The setting `link_delays_ms` of a node, numbered from 1: what its messages to each other node wait.
  package func linkDelays(of node: Int) -> String {
    delays(from: node).sorted { $0.key < $1.key }.map { "\($0)=\($1)" }.joined(separator: ",")
  }

  /// The same in milliseconds, by the numbers of the nodes that are at a distance.
  package func delays(from node: Int) -> [Int: Int] {
    let delays = places.indices.compactMap { other -> (Int, Int)? in
      let (here, there) = (places[node - 1], places[other])
      let distance = distances.last { distance in
        let (a, b) = (distance.regions[0], distance.regions[1])
        return (here.isIn(region: a) && there.isIn(region: b)) || (here.isIn(region: b) && there.isIn(region: a))
      }
      guard other != node - 1, let distance, distance.milliseconds > 0 else { return nil }
      return (other + 1, distance.milliseconds)
    }
    return Dictionary(uniqueKeysWithValues: delays)
  }
}

extension Place {
  fileprivate func isIn(region name: String) -> Bool { region == name || "\(cloud).\(region)" == name }
}
