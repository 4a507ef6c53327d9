import Foundation

extension Observation {
  init(of cluster: String, _ api: Kubernetes) throws {
    self.init()
    volumes = try api.objects(.claim, of: cluster).mapValues { claim in
      var volume = Volume()
      volume.isDeleted = claim.metadata.deletionTimestamp != .null
      volume.state =
        volume.isDeleted || claim.status.phase == "Lost" ? .lost : claim.status.phase == "Bound" ? .bound : .unbound
      volume.requestedBytes = Quantity.bytes(in: claim.spec.resources.requests.storage)
      volume.capacityBytes = Quantity.bytes(in: claim.status.capacity.storage)
      let conditions = claim.status.conditions.elements.filter { $0.status == "True" }
      if volume.isGrowing, let pending = conditions.first(where: { $0.type == "FileSystemResizePending" }) {
        volume.awaitsMountSince = pending.lastTransitionTime.date?.timeIntervalSince1970 ?? 0
      }
      volume.problem =
        conditions.first { $0.type == "ControllerResizeError" || $0.type == "NodeResizeError" }?.message.text
      return volume
    }
    // A StatefulSet that was scaled by hand, or has lost its owner, has no revision, and is configured again.
    templates = try api.objects(.statefulSet, of: cluster).mapValues {
      $0.spec.replicas == 1 && !$0.metadata.ownerReferences.elements.isEmpty
        ? $0.spec.template.metadata.annotations[Manifests.revisionKey].text ?? "" : ""
    }
    pods = try api.objects(.pod, of: cluster).mapValues { object in
      let conditions = object.status.conditions.elements
      var pod = Pod(revision: object.metadata.annotations[Manifests.revisionKey].text ?? "")
      pod.uid = object.metadata.uid.text ?? ""
      pod.spec = object.spec
      pod.isEnding = object.metadata.deletionTimestamp != .null
      pod.isReady = !pod.isEnding && conditions.contains { $0.type == "Ready" && $0.status == "True" }
      pod.hasStarted = object.status.containerStatuses.elements.contains { $0.name == "apus" && $0.started == true }
      pod.machine = object.spec.nodeName.text
      pod.problem =
        object.status.containerStatuses.elements.first?.state.waiting.reason.text
        ?? conditions.first { $0.type == "PodScheduled" }?.message.text
      return pod
    }
  }
}
