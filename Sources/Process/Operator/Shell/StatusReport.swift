import Foundation

/// What a round has found, for the `status` of the resource.
package struct StatusReport {
  /// An unchanged status gets a new `observedAt` this often, so that a reader can tell that the operator runs.
  private static let heartbeatSeconds = 30.0

  var ledger: Ledger?
  var seen: Observation?
  var verdict: Verdict?
  var errors: [String] = []
  /// Steps, and what they wait for.
  var work: [String] = []

  package init() {}

  /// The status to write, or nil where the resource has it and its time is recent.
  package func update(of resource: JSON, now: Date) -> JSON? {
    let status = status(of: resource, now: now)
    let time = resource.status.observedAt
    let isRecent = time.date.map { abs(now.timeIntervalSince($0)) < Self.heartbeatSeconds } ?? false
    if isRecent, status.merging(["observedAt": time]) == resource.status { return nil }
    return status.merging(["observedAt": JSON(now.formatted(.iso8601))])
  }

  /// What an operator that ends leaves in place of a status, since nothing will keep that true.
  package static func farewell(after status: JSON, now: Date) -> JSON {
    let message: JSON = "the operator has stopped"
    let unknown: JSON = [
      "status": "Unknown", "reason": "OperatorStopped", "message": message,
      "lastTransitionTime": JSON(now.formatted(.iso8601)),
    ]
    let conditions = status.conditions.elements.map { $0.type == "Accepted" ? $0 : $0.merging(unknown) }
    return status.merging([
      "health": "Unknown", "survives": "unknown", "message": message, "conditions": .array(conditions),
    ])
  }

  private var health: String {
    guard let seen else { return "Unknown" }
    guard let ledger, ledger.isOpen else { return "Starting" }
    guard let cluster = seen.cluster else {
      return seen.pods.values.contains { $0.isReady } ? "Unknown" : "Unavailable"
    }
    guard cluster.groups.allSatisfy(\.hasMajority) else { return "Unavailable" }
    let areReady = ledger.nodes.allSatisfy { $0.state != .member || seen.pods[$0.number]?.isReady == true }
    return areReady && cluster.groups.allSatisfy { $0.current == $0.voters } ? "Healthy" : "Degraded"
  }

  private func status(of resource: JSON, now: Date) -> JSON {
    func condition(_ type: JSON, _ holds: Bool?, _ reason: String, _ lines: [String]) -> JSON {
      let value: JSON = holds.map { $0 ? "True" : "False" } ?? "Unknown"
      let old = resource.status.conditions.elements.first { $0.type == type && $0.status == value }
      return [
        "type": type, "status": value, "reason": JSON(reason),
        "message": JSON(lines.prefix(20).joined(separator: "; ")),
        "observedGeneration": resource.metadata.generation,
        "lastTransitionTime": old?.lastTransitionTime ?? JSON(now.formatted(.iso8601)),
      ]
    }
    let refusal: [String] = if case .refused(let reason) = verdict { ["refused: \(reason)"] } else { [] }
    let left = refusal + errors + work
    let alarms = seen?.cluster?.alarms ?? []
    let survives = seen.flatMap { $0.cluster?.survives(on: $0.pods.compactMapValues(\.machine)) }
    let isReady = left.isEmpty && health == "Healthy"
    return [
      "observedGeneration": resource.metadata.generation, "health": JSON(health),
      "survives": JSON(survives ?? (health == "Unknown" ? "unknown" : "nothing")),
      "size": JSON(ledger?.size ?? 0), "readyNodes": JSON(seen?.pods.values.count { $0.isReady } ?? 0),
      "version": isReady ? JSON(ledger?.spec.version) : resource.status.version,
      "selector": "\(Manifests.clusterLabel)=\(resource.metadata.name.text ?? "")",
      "message": JSON((left + alarms).first),
      "conditions": [
        condition("Accepted", verdict.map { $0 == .accepted }, refusal.isEmpty ? "NotRefused" : "Refused", refusal),
        condition("Healthy", health == "Unknown" ? nil : health == "Healthy", health, alarms),
        condition("Ready", isReady, isReady ? "AsSpecified" : "NotAsSpecified", left),
      ],
    ]
  }
}
