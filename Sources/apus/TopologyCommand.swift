import ArgumentParser
import Server

/// `apus topology FILE`: what `cluster/start` needs to know of it.
struct TopologyCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "topology", abstract: "Check a file that says where the nodes of a local cluster are.",
    discussion: """
      Prints a line for each node: its cloud, region and zone, and for how long its messages to other nodes wait, in \
      milliseconds. cluster/start --topology reads this. See cluster/topologies.
      """)

  @Argument(help: "The YAML file.")
  var file: String

  func run() throws {
    let topology = try PlacementCommand.File.reading(file) { try Topology(yaml: $0, named: file) }
    for (position, place) in topology.places.enumerated() {
      let delays = topology.linkDelays(of: position + 1)
      say("\(place.cloud) \(place.region) \(place.zone) \(delays.isEmpty ? "-" : delays)")
    }
  }
}
