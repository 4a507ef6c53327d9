import Foundation
import HTTPClient

/// The API server, under the pod's service account. Nothing is cached, so no decision rests on an old copy.
struct Kubernetes {
  enum Kind: String {
    case cluster = "ApusCluster"
    case statefulSet = "StatefulSet"
    case budget = "PodDisruptionBudget"
    case claim = "PersistentVolumeClaim"
    case configMap = "ConfigMap"
    case pod = "Pod"
    case quota = "ResourceQuota"
    case secret = "Secret"
    case service = "Service"

    var version: String {
      switch self {
      case .cluster: "apus.db/v1"
      case .statefulSet: "apps/v1"
      case .budget: "policy/v1"
      case .claim, .configMap, .pod, .quota, .secret, .service: "v1"
      }
    }
  }

  private static let account = "/var/run/secrets/kubernetes.io/serviceaccount"

  let server: String
  /// Nil for all.
  let namespace: String?
  private let https = HTTPClient(authorities: "\(account)/ca.crt")

  /// - Parameter path: what follows the kind in the URL.
  /// - Returns: `null` where the object to get or to delete does not exist.
  @discardableResult
  func send(_ method: String, _ kind: Kind, _ path: String = "", _ body: JSON? = nil, as type: String = "json") throws
    -> JSON
  {
    // The kubelet replaces the token before it expires.
    let token = try String(contentsOfFile: "\(Self.account)/token", encoding: .utf8).filter { !$0.isNewline }
    let scope = namespace.map { "/namespaces/\($0)" } ?? ""
    let answer = try https.answer(
      to: method,
      "\(server)/\(kind.version == "v1" ? "api" : "apis")/\(kind.version)\(scope)/\(kind.rawValue.lowercased())s\(path)",
      headers: ["Authorization: Bearer \(token)", "Content-Type: application/\(type)"],
      body: body.map { JSON.text(of: $0) })
    if answer.status < 300 { return try JSON.read(answer.text) }
    if answer.status == 404, path.hasPrefix("/"), ["GET", "DELETE"].contains(method) { return .null }
    let status: JSON? = try? JSON.read(answer.text)
    throw OperatorError(status?.message.text ?? "the API server answers \(answer.status) for \(kind.rawValue)")
  }

  func get(_ kind: Kind, _ name: String) throws -> JSON { try send("GET", kind, "/\(name)") }

  /// Those of a cluster's nodes, by their numbers.
  func objects(_ kind: Kind, of cluster: String) throws -> [Int: JSON] {
    var objects: [Int: JSON] = [:]
    for object in try send("GET", kind, "?labelSelector=\(Manifests.clusterLabel)%3D\(cluster)").items.elements {
      // A copy of a claim or of a pod has the labels, too.
      guard let node = Int(object.metadata.labels[Manifests.nodeLabel].text ?? ""),
        object.metadata.name.text == "\(cluster)-\(node)\(kind == .pod ? "-0" : "")"
      else { continue }
      objects[node] = object
    }
    return objects
  }

  func setStatus(of cluster: String, to status: JSON) throws {
    try apply(.cluster, ["metadata": ["name": JSON(cluster)], "status": status], part: "/status")
  }

  /// Creates an object, or sets the given fields of it.
  /// - Parameters:
  ///   - force: also those that another program has set.
  ///   - isDryRun: the API server only checks the object.
  func apply(_ kind: Kind, _ object: JSON, part: String = "", force: Bool = true, isDryRun: Bool = false) throws {
    let options = "fieldManager=apus&force=\(force)\(isDryRun ? "&dryRun=All" : "")"
    try send(
      "PATCH", kind, "/\(object.metadata.name.text ?? "")\(part)?\(options)",
      object.merging(["apiVersion": JSON(kind.version), "kind": JSON(kind.rawValue)]), as: "apply-patch+yaml")
  }
}
