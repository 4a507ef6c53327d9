import Keys
import PlacementRules
import TestSupport

/// The meaning of a rule, written down too plainly to be wrong and too slowly to be used.
extension PlacementRule {
  func isSatisfied(by places: [Place]) -> Bool {
    guard places.count == replicaCount else { return false }
    if let survives, !Survival.domains(survivedBy: places).contains(survives) { return false }
    return blocks.isEmpty || canCount(places[...], counts: Array(repeating: 0, count: blocks.count))
  }

  /// Whether each place can be counted for one block so that every block gets its number.
  private func canCount(_ places: ArraySlice<Place>, counts: [Int]) -> Bool {
    guard let place = places.first else {
      return zip(blocks, counts).allSatisfy { $0.replicasMin <= $1 && $1 <= $0.replicasMax ?? .max }
    }
    return blocks.indices.contains { position in
      guard blocks[position].matches(place) else { return false }
      var counts = counts
      counts[position] += 1
      return canCount(places.dropFirst(), counts: counts)
    }
  }
}

extension Array {
  /// All ways to choose so many elements.
  func choices(of count: Int) -> [[Element]] {
    if count == 0 { return [[]] }
    guard let first else { return [] }
    let rest = Array(dropFirst())
    return rest.choices(of: count - 1).map { [first] + $0 } + rest.choices(of: count)
  }
}

/// Random clusters and rules, small enough to try all choices.
struct RandomPlacement {
  var seed: Seed

  mutating func nodes() -> [PlacementNode] {
    (1...UInt32.random(in: 1...7, using: &seed)).map { id in
      PlacementNode(
        id: NodeID(id), place: place(), state: [.live, .live, .live, .silent, .leaving].randomElement(using: &seed)!,
        replicaCount: Int.random(in: 0...5, using: &seed), leaderCount: Int.random(in: 0...3, using: &seed))
    }
  }

  private mutating func place() -> Place {
    Place(cloud: name(["aws", "gcp"]), region: name(["eu", "us"]), zone: name(["a", "b", "c"]))
  }

  private mutating func name(_ names: [String]) -> String { names.randomElement(using: &seed)! }

  mutating func rule() -> PlacementRule {
    let count = Int.random(in: 1...5, using: &seed)
    var blocks: [PlacementBlock] = []
    for _ in 0..<Int.random(in: 0...3, using: &seed) {
      let place = place()
      let width = Int.random(in: 0...3, using: &seed)
      let least = Int.random(in: 0...2, using: &seed)
      blocks.append(
        PlacementBlock(
          cloud: width > 2 ? nil : place.cloud, region: width > 1 ? nil : place.region,
          zone: width > 0 ? nil : place.zone, replicasMin: least,
          replicasMax: Bool.random(using: &seed) ? nil : max(1, least + Int.random(in: 0...1, using: &seed)),
          leaderPreference: [nil, 1, 2].randomElement(using: &seed)!))
    }
    while blocks.reduce(0, { $0 + $1.replicasMin }) > count { blocks.removeLast() }
    return PlacementRule(
      replicaCount: count, blocks: blocks, survives: [nil, nil, .zone, .region, .cloud].randomElement(using: &seed)!)
  }
}
