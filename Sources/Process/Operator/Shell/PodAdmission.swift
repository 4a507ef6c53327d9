/// Asks whether the API server would create the pods of a spec. Limit ranges, quotas and policies check a pod, and not its StatefulSet.
struct PodAdmission {
  let api: Kubernetes
  let manifests: Manifests
  let spec: ClusterSpec
  let seen: Observation

  /// Why the spec's pods cannot take the place of the present ones.
  func fault() -> String? {
    do {
      let zones = spec.zones ?? [ClusterSpec.Zone(name: nil)]
      for zone in zones {
        try api.apply(.statefulSet, statefulSet(in: zone), isDryRun: true)
        try dryRunPod(in: zone)
      }
      let pod = statefulSet(in: zones[0]).spec.template.spec
      let old = seen.pods.values.map(\.spec)
      return try quotas().compactMap { $0.obstacle(to: spec.size, of: pod, replacing: old) }.first
    } catch {
      return "the pods did not pass the API server's check: \(error)"
    }
  }

  /// For each node whose pod is missing or may have to restart: why its next pod would be rejected.
  /// The namespace's policies may have changed since the spec was accepted.
  func rejections(of nodes: [Ledger.Node], revision: String?) -> [Int: String] {
    let due = nodes.filter { node in
      guard let pod = seen.pods[node.number] else { return seen.templates[node.number] != nil }
      return pod.revision != revision || seen.volumes[node.number]?.awaitsMountSince != nil
    }
    var rejections: [Int: String] = [:]
    for (zone, nodes) in Dictionary(grouping: due, by: \.zone) {
      do {
        try dryRunPod(in: zone)
        let pod = statefulSet(in: zone).spec.template.spec
        let quotas = try quotas()
        for node in nodes {
          let old = seen.pods[node.number].map { [$0.spec] } ?? []
          rejections[node.number] = quotas.compactMap { $0.obstacle(to: 1, of: pod, replacing: old) }.first
        }
      } catch {
        for node in nodes { rejections[node.number] = "its next pod did not pass the API server's check: \(error)" }
      }
    }
    return rejections
  }

  private func statefulSet(in zone: ClusterSpec.Zone) -> JSON {
    manifests.statefulSet(of: Ledger.Node(number: Ledger.founders.lowerBound, zone: zone), spec, revision: "")
  }

  private func quotas() throws -> [Quota] { try api.send("GET", .quota).items.elements.map(Quota.init) }

  /// Passes every check but that of a quota's room, which `Quota` makes.
  private func dryRunPod(in zone: ClusterSpec.Zone) throws {
    let pod = statefulSet(in: zone).spec.template.merging(["metadata": ["name": "\(manifests.name)-0-0"]])
    do {
      try api.send("POST", .pod, "?dryRun=All", pod)
    } catch let error as OperatorError where error.description.contains("is forbidden: exceeded quota: ") {
      // Quotas are the last check. Kubernetes tells their refusal from the others by these words alone.
    }
  }
}
