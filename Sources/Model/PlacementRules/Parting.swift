import Keys

/// Some of the tablets that an overloaded node leads, and the node that would lead them instead.
///
/// A statement that uses tablets on two nodes is taken to cost each of them twice as much. So a parting helps only if more load leaves
/// than is tied to the tablets that stay.
struct Parting {
  var tablets: [TabletID]
  var heir: NodeID
  /// The load that stays and is tied to these tablets, in tenths of their own load.
  private var crossingTenths: Int
  /// By how many percent the busier of the two nodes is better off.
  private var gain: Double

  /// Whether few statements cross it.
  var isClean: Bool { crossingTenths == 0 }

  func isBetter(than other: Parting) -> Bool { (crossingTenths, other.gain) < (other.crossingTenths, gain) }

  /// So many tablets are tried as the first one to leave.
  private static let seedsMax = 8

  /// The parting along the line of least joint use; nil where none helps.
  /// - Parameter all: the tablets that one node leads, the busiest first.
  static func best(of all: [LoadBalance.Tablet], in balance: LoadBalance) -> Parting? {
    let tablets = Array(all.prefix(LoadBalance.comparedMax))
    let requests = LoadBalance.requests(of: all)
    let percents = tablets.map { balance.percent(of: $0, requestsOfNode: requests) }
    let joint = JointUse(tablets.map(\.load.users))
    let seeds = tablets.indices.lazy.filter { tablets[$0].load.isOverloaded }.compactMap { seed in
      balance.heir(of: tablets[seed], withRoomFor: percents[seed]).map { (seed: seed, heir: $0) }
    }
    return Array(seeds.prefix(seedsMax)).flatMap { seed, heir in
      grown(from: seed, to: heir, among: tablets, percents, joint, in: balance)
    }.min { $0.isBetter(than: $1) }
  }

  /// Adds one tablet after the other, each time the one that is tied most to the earlier ones.
  /// - Returns: the stages that help, and that the heir has room for.
  private static func grown(
    from seed: Int, to heir: NodeID, among tablets: [LoadBalance.Tablet], _ percents: [Double], _ joint: JointUse,
    in balance: LoadBalance
  ) -> [Parting] {
    guard let node = balance.nodes[heir], let busy = balance.nodes[tablets[seed].leader]?.load.busyPercent else {
      return []
    }
    var (stages, part, staying): ([Parting], [Int], [Int]) = ([], [], Array(tablets.indices))
    var (ties, load, next): ([Double], Double, Int?) = (percents.map { _ in 0 }, 0, seed)
    let mayLeave = tablets.map { balance.mayLead(heir, $0) }
    while let added = next {
      part.append(added)
      staying.removeAll { $0 == added }
      load += percents[added]
      for other in staying { ties[other] = min(1, ties[other] + joint.share(of: other, using: added)) }
      let crossing = staying.reduce(0) { $0 + ties[$1] * percents[$1] }
      if load - crossing >= Double(LoadBalance.worthPercent), balance.hasRoom(node, for: load + crossing) {
        stages.append(
          Parting(
            tablets: part.map { tablets[$0].id }.sorted(), heir: heir, crossingTenths: Int(10 * crossing / load),
            gain: min(load - crossing, Double(busy) - load - crossing)))
      }
      // A tablet is copied only to stay with its company.
      next = staying.filter {
        mayLeave[$0] && percents[$0] > 0 && balance.hasRoom(node, for: load + percents[$0])
          && (tablets[$0].voters.contains(heir) || ties[$0] >= JointUse.tiedShare)
      }.max { (ties[$0], $1) < (ties[$1], $0) }
    }
    return stages
  }
}
