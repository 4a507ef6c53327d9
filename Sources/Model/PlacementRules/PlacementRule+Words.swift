extension PlacementRule {
  /// The rule for a person to read: `3 replicas, at least 1 in aws.eu-west-1.*; survives the loss of any one zone`.
  package var words: String {
    var parts = ["\(replicaCount) replica\(replicaCount == 1 ? "" : "s")"]
    parts += blocks.isEmpty ? ["anywhere"] : blocks.map(\.words)
    return parts.joined(separator: ", ") + (survives.map { "; survives the loss of any one \($0)" } ?? "")
      + (readers.map { "; for reading alone: \($0 == .everywhere ? "one on each other node" : $0.rule.words)" } ?? "")
  }

  /// Why a replica may be at a place; nil where it may not.
  /// - Parameter asReader: whether it is one that never votes.
  package func reason(for place: Place, asReader: Bool = false) -> String? {
    if asReader { return readers?.rule.reason(for: place).map { "for reading: \($0)" } }
    if blocks.isEmpty { return "any place will do" }
    let matching = blocks.filter { $0.matches(place) }
    return matching.isEmpty ? nil : matching.map(\.words).joined(separator: ", ")
  }
}

extension PlacementBlock {
  fileprivate var words: String {
    let count = replicasMax == replicasMin ? "\(replicasMin)" : "at least \(replicasMin)"
    let most = replicasMax.flatMap { $0 == replicasMin ? nil : " and at most \($0)" } ?? ""
    let leaders = leaderPreference.map { $0 == 1 ? " (leaders first)" : " (leaders: choice \($0))" } ?? ""
    return "\(count)\(most) in \(placeName)\(leaders)"
  }
}
