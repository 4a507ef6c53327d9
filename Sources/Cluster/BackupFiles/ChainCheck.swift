/// Looks for missing files of a chain again and again, without reading all of its manifests each time.
package struct ChainCheck: Sendable {
  /// The data files of each backup whose manifest was sound.
  private var files: [BackupName: [(name: String, location: String?)]] = [:]
  /// Where in the chain the next check begins to read manifests again.
  private var turn = 0
  /// Each check reads so many known manifests again, in turns: they may have been damaged since.
  private static let rereadCount = 16

  package init() {}

  /// Looks for the manifests and data files of some backups, without reading the data files.
  /// - Returns: the first one that is not there, or is a damaged manifest.
  package mutating func missingFile(in backups: [BackupName], of repository: Repository) throws -> String? {
    let known = backups.sorted().filter { files[$0] != nil }
    if turn >= known.count { turn = 0 }
    let reread = Set(known.dropFirst(turn).prefix(Self.rereadCount))
    turn += reread.count
    let wanted = Set(backups)
    files = files.filter { wanted.contains($0.key) && !reread.contains($0.key) }
    var listed: [String?: Set<String>] = [:]
    for name in backups {
      if files[name] == nil { files[name] = try repository.soundManifest(name)?.files.map { ($0.name, $0.location) } }
      guard let own = files[name] else { return "manifests/\(name)" }
      for (file, location) in own {
        let folder = Repository.folder(at: location)
        if listed[location] == nil { listed[location] = Set(try repository.destination(location).list(folder)) }
        guard listed[location]?.contains(file) == true else { return "\(folder)/\(file)" }
      }
    }
    return nil
  }
}
