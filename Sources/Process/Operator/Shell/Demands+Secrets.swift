extension Demands {
  /// Reads the secrets that a spec names, and checks that a node could start with them.
  /// - Parameter nodes: holds copies of the files for the check.
  init(
    of spec: ClusterSpec, on page: (any StatusPage)?, ledger: Ledger?, _ api: Kubernetes, _ manifests: Manifests,
    _ nodes: NodeClient
  ) throws {
    let pages = manifests.options.pages
    self = pages.demands(of: spec, on: page)
    var faults: [String?] = []

    let keys = try api.secret(namedIn: spec.encryption) ?? .null
    if let secret = spec.encryption?.secret.text {
      let given = [keys.key.bytes, keys["previous-key"].bytes].compactMap { $0 }
      faults += [Self.fault(ofKey: keys.key.bytes, in: secret), Self.fault(ofKeys: given, in: secret, ledger: ledger)]
      keyFingerprint = keys.key.bytes.flatMap(Self.fingerprint(ofKey:))
    }

    let entries = try api.secret(namedIn: spec.files)
    if entries == nil { faults.append("there is no secret \(spec.files?.secret.text ?? "")") }
    var settings = spec.nodeSettings
    var files: [JSON] = []
    for name in NodeSettings.fileSettings {
      // A path from a spec must never reach the operator's own files.
      guard let entry = settings.removeValue(forKey: name).flatMap(NodeSettings.entry(namedBy:)) else { continue }
      guard let file = entries?[entry], let bytes = file.bytes else {
        faults.append("the setting \(name) needs the entry \(entry) of a secret in files.secret")
        continue
      }
      files.append(file)
      settings[name] = try nodes.file(name, bytes)
    }
    faults.append(pages.fault(ofSettings: settings))

    if let first = faults.compactMap({ $0 }).first {
      fault = first
    } else {
      revision = manifests.revision(of: spec, key: keys.key, files: files)
    }
    backups = try spec.backups.map { JSON.array([$0, try api.secret(namedIn: $0) ?? .null]).digest }
    for secret in Set((spec.roles ?? []).compactMap(\.passwordSecret)) {
      passwords[secret] = Secrets.password(in: try api.get(.secret, secret).data)
    }
    entropy = (0..<32).map { _ in UInt8.random(in: 0...255) }
  }
}
