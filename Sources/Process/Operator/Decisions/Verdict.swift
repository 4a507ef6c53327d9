/// Whether a spec takes the place of the accepted one. It does so as a whole, or not at all.
package enum Verdict: Equatable, Sendable {
  case accepted
  case refused(String)

  /// - Parameter ledger: nil for a new cluster.
  package init(on spec: ClusterSpec, _ demands: Demands, ledger: Ledger?, seen: Observation) {
    let reason =
      NodeSettings.fault(of: spec, after: ledger?.spec) ?? DeclarationPlan.fault(of: spec) ?? demands.fault
      ?? spec.obstacle(to: demands.rules, size: spec.size)
      ?? ledger.flatMap { Self.obstacle(toChanging: $0, to: spec, seen) }
    self = reason.map(Verdict.refused) ?? .accepted
  }

  private static func obstacle(toChanging ledger: Ledger, to spec: ClusterSpec, _ seen: Observation) -> String? {
    let old = ledger.spec
    if ledger.isFounded, seen.cluster == nil,
      spec.size < old.size || spec.zones != old.zones || spec.placement != old.placement
    {
      return "the placement rules cannot be checked until a node is ready"
    }
    let volumes = ledger.nodes.filter { $0.storageClass == spec.storage.className }.compactMap {
      seen.volumes[$0.number]
    }
    // A size that the volumes have not reached can be taken back.
    if spec.storage.bytes < min(old.storage.bytes, ledger.reachedBytes ?? .infinity),
      volumes.contains(where: { min($0.requestedBytes, $0.capacityBytes) > spec.storage.bytes })
    {
      return "a volume cannot shrink to \(spec.storage.size)"
    }
    if old.encryption != nil, spec.encryption == nil { return "encryption cannot be turned off" }
    if ledger.isOpen, spec.restore != nil, spec.restore != old.restore {
      return "only a new cluster can start from a backup"
    }
    return nil
  }
}
