extension CatalogPlanner {
  /// The cluster version never falls: nodes may have written what an earlier release cannot read. The leader's node has checked
  /// that the members know the new one.
  func upgrade(to version: UInt32) -> Plan {
    version > catalog.clusterVersion ? Plan(puts: [.clusterVersion(version)]) : Plan()
  }
}
