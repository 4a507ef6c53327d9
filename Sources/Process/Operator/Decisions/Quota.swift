/// A `ResourceQuota` of the namespace.
///
/// A dry run counts a new pod on top of the pod that it would replace, so a full quota fails it. The operator does this sum itself.
package struct Quota: Sendable {
  private let object: JSON

  package init(_ object: JSON) { self.object = object }

  /// Why the quota has no room for `count` pods in place of the old ones.
  /// - Parameters:
  ///   - pod: the `spec` of a new pod.
  ///   - old: the `spec` of each pod that ends.
  package func obstacle(to count: Int, of pod: JSON, replacing old: [JSON]) -> String? {
    for (resource, limit) in object.status.hard.fields.sorted(by: { $0.key < $1.key }) {
      guard let each = usage(of: resource, by: pod), let hard = Quantity.value(of: limit) else { continue }
      let added = Double(count) * each - old.compactMap { usage(of: resource, by: $0) }.reduce(0, +)
      let used = object.status.used[resource]
      // Kubernetes counts in thousandths. Anything smaller is an error of rounding.
      guard added > 1e-4, (Quantity.value(of: used) ?? 0) + added - hard > 1e-4 else { continue }
      return "the pods would exceed the quota \(object.metadata.name.text ?? ""), "
        + "which allows \(limit.text ?? "") of \(resource), with \(used.text ?? "0") in use"
    }
    return nil
  }

  /// Counts only the node's container, since the containers that a webhook adds are the same before and after.
  private func usage(of resource: String, by pod: JSON) -> Double? {
    guard covers(pod) else { return nil }
    if ["pods", "count/pods"].contains(resource) { return 1 }
    let resources = Self.resources(of: pod)
    if resource.hasPrefix("limits.") {
      return Quantity.value(of: resources.limits[String(resource.trimmingPrefix("limits."))])
    }
    let name = String(resource.trimmingPrefix("requests."))
    return Quantity.value(of: resources.requests[name]) ?? Quantity.value(of: resources.limits[name])
  }

  private static func resources(of pod: JSON) -> JSON {
    pod.containers.elements.first { $0.name == "apus" }?.resources ?? .null
  }

  private func covers(_ pod: JSON) -> Bool {
    let scopes: [JSON] = object.spec.scopes.elements.map { ["scopeName": $0, "operator": "Exists"] }
    let isBestEffort = Self.resources(of: pod).fields.values.allSatisfy { $0.cpu == .null && $0.memory == .null }
    return (scopes + object.spec.scopeSelector.matchExpressions.elements).allSatisfy { scope in
      switch (scope.scopeName.text ?? "", scope["operator"].text ?? "") {
      case ("NotTerminating", _): true
      case ("BestEffort", _): isBestEffort
      case ("NotBestEffort", _): !isBestEffort
      case ("PriorityClass", "In"): scope["values"].elements.contains(pod.priorityClassName)
      case ("PriorityClass", "NotIn"): !scope["values"].elements.contains(pod.priorityClassName)
      case ("PriorityClass", "Exists"): pod.priorityClassName.text != nil
      case ("PriorityClass", "DoesNotExist"): pod.priorityClassName.text == nil
      default: false
      }
    }
  }
}
