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

    package var bytes: Double { Self.bytes(in: size) }

    /// Of a quantity of Kubernetes; 0 for any other text.
    static func bytes(in quantity: String) -> Double {
      let units: [Substring: Double] = [
        "": 1, "m": 1e-3, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "P": 1e15,
        "Ki": 0x1p10, "Mi": 0x1p20, "Gi": 0x1p30, "Ti": 0x1p40, "Pi": 0x1p50,
      ]
      let digits = quantity.prefix { !$0.isLetter }
      return ((Double(digits) ?? 0) * (units[quantity[digits.endIndex...]] ?? 0)).rounded()
    }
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
  var settings: JSON?
  var resources: JSON?
  var pod: JSON?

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
