import Glibc
import Runtime
import Storage

/// The files of stores that do not have a certain key, wherever they lie: in replicas, checkpoints, branches or the trash.
struct StoreSurvey: Sendable {
  struct File: Sendable {
    var found: StoreFiles.Found
    var keyID: UInt64
    /// Its hard links.
    var paths: [String]

    /// Whether the path still leads to this file. A checkpoint that is made again may have another one of the same name.
    func isAt(_ path: String) throws -> Bool {
      let now = try StoreFiles.inspect(path)
      return now.inode == found.inode && now.byteCount == found.byteCount && now.keyID == keyID
    }
  }

  private(set) var files: [File] = []
  /// Why the key of some file is not known. The error may pass, so every key has to stay meanwhile.
  private(set) var failure: String?
  /// All that it has walked through.
  private(set) var directories: [String] = []
  /// Into `files`, by inode.
  private var places: [[UInt64]: Int] = [:]

  /// Reads the header of each file. Blocks.
  /// - Parameter current: 0 finds all encrypted files.
  init(of dataDirectory: String, lacking current: UInt64, on disk: any FileSystem) {
    for name in ["tablets", "trash"] { walk("\(dataDirectory)/\(name)", current, disk) }
  }

  var plainBytes: Int { files.reduce(0) { $0 + ($1.keyID == 0 ? $1.found.byteCount : 0) } }
  var encryptedBytes: Int { files.reduce(0) { $0 + ($1.keyID == 0 ? 0 : $1.found.byteCount) } }

  private mutating func walk(_ directory: String, _ current: UInt64, _ disk: any FileSystem) {
    directories.append(directory)
    let names: [String]
    do { names = try disk.list(directory) } catch { return fail("\(error)") }
    for name in names {
      let path = "\(directory)/\(name)"
      var status = stat()
      if StoreFiles.holdsRows(name) {
        add(path, current)
      } else if stat(path, &status) != 0 {
        let code = errno
        if code != ENOENT { fail("stat \(path): \(String(cString: strerror(code)))") }
      } else if status.st_mode & S_IFMT == S_IFDIR {
        walk(path, current, disk)
      }
    }
  }

  private mutating func fail(_ reason: String) { failure = failure ?? reason }

  private mutating func add(_ path: String, _ current: UInt64) {
    let found: StoreFiles.Found
    do {
      found = try StoreFiles.inspect(path)
    } catch {
      if case .missing = error { return }
      return fail("\(error)")
    }
    guard let keyID = found.keyID else { return fail("the header of \(path) is damaged") }
    // A crash may leave an empty file.
    guard keyID != current, keyID != 0 || found.byteCount > 0 else { return }
    if let place = places[found.inode] {
      files[place].paths.append(path)
    } else {
      places[found.inode] = files.count
      files.append(File(found: found, keyID: keyID, paths: [path]))
    }
  }
}
