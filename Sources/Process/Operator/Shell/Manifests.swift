/// The names and the objects of one cluster.
struct Manifests {
  static let clusterLabel = "apus.db/cluster"
  static let nodeLabel = "apus.db/node"
  static let revisionKey = "apus.db/revision"
  /// The entry of a node's secret that has the spec's `hostRules`.
  static let hostRulesEntry = "host-rules"
  private static let ports = ["sql": 5433, "redis": 6433, "rpc": 7433, "http": 8433]

  let name: String
  let namespace: String
  let uid: String
  let options: ClusterOperator

  private var selector: JSON { [Self.clusterLabel: JSON(name)] }

  func host(of node: Int) -> String { "\(name)-\(node)-0.\(name)-nodes.\(namespace).svc.\(options.domain)" }

  var serviceNames: [String] {
    ["", ".\(namespace)", ".\(namespace).svc", ".\(namespace).svc.\(options.domain)"].map { "\(name)-sql\($0)" }
  }

  /// - Parameters:
  ///   - suffix: of the name; for the objects of a node, its number.
  ///   - isKept: whether the object outlives the resource.
  func object(_ suffix: String, isKept: Bool = false, _ fields: JSON) -> JSON {
    let kind = Kubernetes.Kind.cluster
    let owner: JSON = [
      "apiVersion": JSON(kind.version), "kind": JSON(kind.rawValue), "name": JSON(name), "uid": JSON(uid),
      "controller": true,
    ]
    let labels = Int(suffix).map(labels) ?? selector
    return fields.merging([
      "metadata": ["name": "\(name)-\(suffix)", "labels": labels, "ownerReferences": isKept ? .null : [owner]]
    ])
  }

  private func labels(of node: Int) -> JSON { selector.merging([Self.nodeLabel: "\(node)"]) }

  /// The port `api` is there only where the spec's settings give it a number.
  private func ports(_ names: [String], as field: String, apiPort: Int? = nil) -> JSON {
    .array(names.compactMap { name in (Self.ports[name] ?? apiPort).map { ["name": JSON(name), field: JSON($0)] } })
  }

  func services(isOpen: Bool, _ spec: ClusterSpec) -> [JSON] {
    let apiPort = spec.nodeSettings["api_port"].flatMap { Int($0) }.flatMap { $0 > 0 ? $0 : nil }
    func service(_ suffix: String, _ names: [String], _ more: JSON = [:]) -> JSON {
      object(
        suffix, ["spec": more.merging(["selector": selector, "ports": ports(names, as: "port", apiPort: apiPort)])])
    }
    // The nodes must find each other before any of them is ready.
    return [
      service("nodes", ["rpc"], ["clusterIP": "None", "publishNotReadyAddresses": true]), service("join", ["rpc"]),
    ]
      + (isOpen ? [service("sql", ["sql", "redis", "http", "api"])] : [])
  }

  /// `maxUnavailable` would not count a StatefulSet while it has no pod.
  func budget(podCount: Int) -> JSON {
    object(
      "nodes",
      [
        "spec": [
          "minAvailable": JSON(max(0, podCount - 1)), "unhealthyPodEvictionPolicy": "AlwaysAllow",
          "selector": ["matchLabels": selector],
        ]
      ])
  }

  func claim(of node: Ledger.Node, size: String) -> JSON {
    let spec: JSON = [
      "accessModes": ["ReadWriteOnce"], "storageClassName": JSON(node.storageClass),
      "resources": ["requests": ["storage": JSON(size)]],
    ]
    return object("\(node.number)", isKept: true, ["spec": spec])
  }

  /// The node's file of settings. A change of it needs no restart.
  func settings(of node: Ledger.Node, _ ledger: Ledger) -> JSON {
    let place = node.zone.place
    let founders = Ledger.founders.map { "\($0)=\(host(of: $0)):7433" }.joined(separator: ",")
    let settings: JSON = [
      "node": JSON(node.number), "cluster": JSON(ledger.id), "cloud": JSON(place.cloud), "region": JSON(place.region),
      "zone": JSON(place.zone), "data_directory": "/var/lib/apus/data", "certificates": "/run/apus/node",
      "admin_password_file": "/run/apus/admin/password", "kv_port": 6433,
      "members": ledger.isFounded ? .null : JSON(founders),
      "join": ledger.isFounded ? "\(name)-join.\(namespace).svc.\(options.domain):7433" : .null,
    ]
    let wildcard: JSON = options.server.contains("[") ? "::" : "0.0.0.0"
    return ["sql", "kv", "rpc", "http"].reduce(settings) {
      $0.merging(["\($1)_host": wildcard, "\($1)_advertise": JSON(host(of: node.number))])
    }
  }

  /// Changes when the pods have to be replaced.
  /// - Parameter files: the entries of secrets that a node reads only when it starts, besides the key.
  func revision(of spec: ClusterSpec, key: JSON, files: [JSON]) -> String {
    JSON.array([pod(of: Ledger.Node(number: 0, zone: .init(name: nil)), spec), key] + files).digest
  }

  func statefulSet(of node: Ledger.Node, _ spec: ClusterSpec, revision: String) -> JSON {
    let labels = labels(of: node.number)
    let set: JSON = [
      "serviceName": "\(name)-nodes", "replicas": 1, "updateStrategy": ["type": "OnDelete"],
      "selector": ["matchLabels": labels],
      "template": [
        "metadata": ["labels": labels, "annotations": [Self.revisionKey: JSON(revision)]], "spec": pod(of: node, spec),
      ],
    ]
    return object("\(node.number)", ["spec": set])
  }

  private func pod(of node: Ledger.Node, _ spec: ClusterSpec) -> JSON {
    var secrets: [(String, JSON)] = [("node", "\(name)-\(node.number)"), ("admin", "\(name)-admin")]
    var settings = spec.nodeSettings
    if let encryption = spec.encryption {
      secrets.append(("encryption", encryption.secret))
      settings["encryption_key"] = "/run/apus/encryption/key"
      settings["previous_encryption_key"] = "/run/apus/encryption/previous-key"
    }
    if let files = spec.files { secrets.append(("files", files.secret)) }
    if spec.hostRules != nil { settings["host_rules"] = "/run/apus/node/\(Self.hostRulesEntry)" }
    var volumes: [JSON] = [["name": "data", "persistentVolumeClaim": ["claimName": "\(name)-\(node.number)"]]]
    var mounts: [JSON] = [["name": "data", "mountPath": "/var/lib/apus"]]
    for (volume, secret) in secrets {
      volumes.append(["name": JSON(volume), "secret": ["secretName": secret, "defaultMode": 0o440]])
      mounts.append(["name": JSON(volume), "mountPath": "/run/apus/\(volume)", "readOnly": true])
    }
    func probe(_ path: JSON, failures: JSON) -> JSON {
      [
        "httpGet": ["path": path, "port": "http"], "periodSeconds": 5, "timeoutSeconds": 5,
        "failureThreshold": failures,
      ]
    }
    let command =
      ["apus", "start", "--config=/run/apus/node/apus.yaml"] + settings.map { "--set=\($0)=\($1)" }.sorted()
    let container: JSON = [
      "name": "apus", "image": "\(spec.image ?? options.image):\(spec.version)",
      "command": .array(command.map(JSON.string)),
      "ports": ports(Self.ports.keys.sorted(), as: "containerPort"), "resources": spec.resources ?? .null,
      "volumeMounts": .array(mounts),
      "startupProbe": probe("/livez", failures: 360), "livenessProbe": probe("/livez", failures: 12),
      "readinessProbe": probe("/readyz", failures: 3),
      // The service stops sending clients first.
      "lifecycle": ["preStop": ["exec": ["command": ["sleep", "5"]]]],
      "securityContext": [
        "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true, "capabilities": ["drop": ["ALL"]],
      ],
    ]
    let apart: JSON = ["topologyKey": "kubernetes.io/hostname", "labelSelector": ["matchLabels": selector]]
    let pod: JSON = [
      "containers": [container], "volumes": .array(volumes), "automountServiceAccountToken": false,
      // Without it the API server would keep the last account, through the older field `serviceAccount`.
      "serviceAccountName": "default",
      // The variables of a service may look like settings.
      "enableServiceLinks": false, "terminationGracePeriodSeconds": 300,
      "affinity": [
        "podAntiAffinity": [
          "preferredDuringSchedulingIgnoredDuringExecution": [["weight": 100, "podAffinityTerm": apart]]
        ]
      ],
      "securityContext": [
        "runAsNonRoot": true, "runAsUser": 990, "runAsGroup": 990, "fsGroup": 990,
        "fsGroupChangePolicy": "OnRootMismatch",
        "seccompProfile": ["type": "RuntimeDefault"],
      ],
    ]
    return pod.merging(spec.pod ?? .null).merging([
      "nodeSelector": ["topology.kubernetes.io/zone": JSON(node.zone.name)]
    ])
  }
}
