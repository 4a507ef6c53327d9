import Keys

/// Where a node is. Equal names in different clouds, or in different regions, are different places.
package struct Place: Hashable, Sendable, CustomStringConvertible {
  package var cloud: String
  package var region: String
  package var zone: String

  package init(cloud: String, region: String, zone: String) {
    self.cloud = cloud
    self.region = region
    self.zone = zone
  }

  package var description: String { "\(cloud).\(region).\(zone)" }

  /// Its cloud and region, without a zone.
  package var wholeRegion: Place { FailureDomain.region.around(self) }

  /// How far another place is: 0 in the same zone, then in the same region, in the same cloud, and elsewhere.
  package func distance(to other: Place) -> Int {
    if cloud != other.cloud { return 3 }
    if region != other.region { return 2 }
    return zone == other.zone ? 0 : 1
  }
}

/// What can fail at once, smallest first.
package enum FailureDomain: String, CaseIterable, Comparable, Sendable {
  case node
  case zone
  case region
  case cloud

  package static func < (a: Self, b: Self) -> Bool { a.rank < b.rank }

  private var rank: Int {
    switch self {
    case .node: 0
    case .zone: 1
    case .region: 2
    case .cloud: 3
    }
  }

  /// The zone, region or cloud around a place: its name, with the smaller ones left out.
  func around(_ place: Place) -> Place {
    switch self {
    case .node, .zone: place
    case .region: Place(cloud: place.cloud, region: place.region, zone: "")
    case .cloud: Place(cloud: place.cloud, region: "", zone: "")
    }
  }

  /// The next larger one.
  var outer: FailureDomain? {
    switch self {
    case .node: .zone
    case .zone: .region
    case .region: .cloud
    case .cloud: nil
    }
  }
}

/// What a set of voters survives without losing its majority.
package enum Survival {
  /// How many of so many voters may fail at once.
  package static func failuresMax(voters: Int) -> Int { max(0, (voters - 1) / 2) }

  /// The kinds of domains of which any single one may fail. One voter survives nothing.
  /// - Parameter lost: voters that have failed already, beside those given.
  package static func domains(survivedBy voters: [Place], lost: Int = 0) -> [FailureDomain] {
    let failuresMax = failuresMax(voters: voters.count + lost) - lost
    return FailureDomain.allCases.filter { domain in
      guard failuresMax > 0 else { return false }
      if domain == .node { return true }
      let together = Dictionary(voters.map { (domain.around($0), 1) }, uniquingKeysWith: +)
      return together.values.allSatisfy { $0 <= failuresMax }
    }
  }
}
