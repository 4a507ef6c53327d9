import Values

extension PlacementRule {
  /// A rule in words: what any one of may fail, and the regions to be in.
  ///
  /// There are 3 replicas, or as many more as it takes to have one in each region that is named; the number is odd.
  /// - Parameters:
  ///   - survive: `zone`, `region` or `cloud`.
  ///   - regions: names separated by commas, each `region` or `cloud.region`; nil for all regions.
  package init(survive: String, regions: String?) throws(SQLError) {
    guard let domain = FailureDomain(rawValue: survive), domain != .node else {
      throw SQLError(.invalidParameterValue, "survive must be zone, region or cloud, not \"\(survive)\"")
    }
    var blocks: [PlacementBlock] = []
    for name in regions?.split(separator: ",", omittingEmptySubsequences: false) ?? [] {
      let block = try PlacementBlock(region: name.trimmingSpaces)
      guard !blocks.contains(block) else {
        throw SQLError(.invalidParameterValue, "regions names \(name.trimmingSpaces) twice")
      }
      blocks.append(block)
    }
    self.init(replicaCount: max(3, blocks.count | 1), blocks: blocks, survives: domain)
  }
}

extension PlacementBlock {
  /// All of a region, `region` or `cloud.region`.
  fileprivate init(region name: String) throws(SQLError) {
    let steps = name.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
    guard !steps.contains("") else {
      throw SQLError(
        .invalidParameterValue, "regions has an empty name",
        hint: "Write regions = 'eu-west-1, eu-central-1', or 'aws.eu-west-1' where clouds share the name.")
    }
    self.init(cloud: steps.count == 2 ? steps[0] : nil, region: steps[steps.count - 1], zone: nil, replicasMin: 1)
  }
}

extension Substring {
  fileprivate var trimmingSpaces: String {
    var text = self
    while text.first == " " { text.removeFirst() }
    while text.last == " " { text.removeLast() }
    return String(text)
  }
}
