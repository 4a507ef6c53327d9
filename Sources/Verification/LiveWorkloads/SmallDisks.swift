import Foundation

/// A file system of its own for each node's folder, in memory, that can be filled up.
struct SmallDisks {
  private let folders: [Int: URL]
  private static let size = "768m"
  /// What is left of a full disk: enough for the file with the node's process id.
  private static let leftBytes = 256 << 10

  /// - Throws: `ChaosProfile.Mistake` where this user may not mount anything.
  init(of cluster: LocalCluster) throws {
    var folders: [Int: URL] = [:]
    for node in 1...cluster.nodes {
      let folder = cluster.directory.appendingPathComponent("node\(node)")
      try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
      let mounted = try Program.run(
        "/bin/mount", ["-t", "tmpfs", "-o", "size=\(Self.size)", "tmpfs", folder.path], [:])
      guard mounted.status == 0 else {
        throw ChaosProfile.Mistake(
          description: "full-disk needs small file systems, and this user may not mount any: \(mounted.text)\n"
            + "hint: unshare --map-root-user --mount tools/faults …")
      }
      folders[node] = folder
    }
    self.folders = folders
  }

  private func filler(of node: Int) -> String { "\(folders[node]?.path ?? "")/filler" }

  func fill(_ node: Int) {
    guard let folder = folders[node] else { return }
    var status = statvfs()
    guard statvfs(folder.path, &status) == 0 else { return }
    let free = Int(status.f_bavail) * Int(status.f_frsize) - Self.leftBytes
    let file = open(filler(of: node), O_RDWR | O_CREAT, 0o644)
    if free > 0, file >= 0 { posix_fallocate(file, 0, off_t(free)) }
    close(file)
  }

  func empty(_ node: Int) { unlink(filler(of: node)) }

  /// The nodes' logs for people stay behind.
  func leave() {
    for (node, folder) in folders.sorted(by: { $0.key < $1.key }) {
      let log = folder.deletingLastPathComponent().appendingPathComponent("node\(node).log")
      try? FileManager.default.removeItem(at: log)
      try? FileManager.default.copyItem(at: folder.appendingPathComponent("apus.log"), to: log)
      _ = try? Program.run("/bin/umount", ["-l", folder.path], [:])
    }
  }
}
