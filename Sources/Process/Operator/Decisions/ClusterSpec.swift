import Keys
import PlacementRules

/// The `spec` of an `ApusCluster`. The API server fills in the defaults, and checks the ranges.
package struct ClusterSpec: Codable, Equatable, Sendable {
  package struct Zone: Codable, Hashable, Sendable {
    /// Nil for a node that may run on any machine.
    package var name: String?
    var region: String?
    var cloud: String?

    package init(name: String?) { self.name = name }

    var place: Place { Place(cloud: cloud ?? "local", region: region ?? "local", zone: name ?? "any") }
  }

  package struct Storage: Codable, Equatable, Sendable {
    package var size: String
    package var className: String?

    package var bytes: Double { Quantity.bytes(in: JSON(size)) }
  }

  struct TLS: Codable, Equatable {
    var certificateDays: Int
    var names: [String]?
  }

  package var size: Int
  package var zones: [Zone]?
  package var storage: Storage
  package var version: String
  package var finalizedVersion: String?
  package var placement: String?
  package var autoscaling: Autoscaling?
  package var encryption: JSON?
  package var restore: JSON?
  var backups: JSON?
  var image: String?
  var tls: TLS
  var replaceAfterSeconds: Double
  package var settings: JSON?
  package var hostRules: String?
  var files: JSON?
  package var resources: JSON?
  var pod: JSON?
  package var roles: [DeclaredRole]?
  package var databases: [DeclaredDatabase]?

  package var nodeSettings: [String: String] { (settings?.fields ?? [:]).mapValues { $0.text ?? JSON.text(of: $0) } }

  /// A zone for each of so many nodes.
  package func layout(of count: Int) -> [Zone] {
    let zones = zones ?? [Zone(name: nil)]
    return (0..<count).map { zones[$0 % zones.count] }
  }

  /// Why so many nodes cannot keep one of the rules.
  func obstacle(to rules: [String: PlacementRule], size: Int) -> String? {
    let nodes = layout(of: size).enumerated().map { PlacementNode(id: NodeID(UInt32($0 + 1)), place: $1.place) }
    for (name, rule) in rules.sorted(by: { $0.key < $1.key }) {
      if let obstacle = VoterChoice(rule: rule, nodes: nodes).impossibility {
        return "the rule of tablespace \(name) cannot be kept: \(obstacle)"
      }
    }
    return size < Ledger.founders.count ? "the catalog needs \(Ledger.founders.count) nodes" : nil
  }
}
