import Keys
import Logging
import Runtime
import Storage

/// The stores of dropped tablets stay in `trash`, beside `tablets`, for the history window. A fault in the catalog then
/// destroys no rows at once. No part of a node reads them again.
extension TabletHost {
  /// Whether the disk has too little free space for the rows of dropped tables.
  nonisolated package var isCramped: Bool {
    (try? environment.runtime.files.freeByteCount(environment.directory)) ?? .max < 2 << 30
  }

  /// The oldest stores beyond this number are deleted.
  private static let trashStoresMax = 1_000

  private var trash: String { "\(dataDirectory)/trash" }

  /// Puts the files of an open replica's store into the trash, by hard links. Where that fails they go with the replica.
  /// - Parameter home: the tablespace in whose part of the key space the tablet lies.
  package func keepInTrash(_ tablet: TabletID, home: TableID) async {
    guard let store = replicas[tablet]?.store, !isDiskFull else { return }
    let files = environment.runtime.files
    let (trash, time) = (trash, environment.runtime.clock.wallMicroseconds())
    let directory = "\(trash)/\(tablet).\(home.rawValue).\(time)"
    do {
      try await work(on: flusher) {
        try files.createDirectory(directory)
        try store.checkpoint(to: "\(directory)/store")
      }
    } catch {
      environment.logger.warning(
        "a dropped tablet is not kept in the trash", metadata: ["tablet": "\(tablet)", "error": "\(error)"])
    }
  }

  /// Deletes the stores that are older than the history window, and all of them where the disk runs short.
  /// - Parameter mayKeep: by the home of a store, whether the placement rules allow it on this node.
  /// - Returns: whether any is left.
  package func sweepTrash(keeping mayKeep: @escaping @Sendable (TableID) -> Bool) async -> Bool {
    let (files, engine) = (environment.runtime.files, environment.engine)
    let (trash, isShort) = (trash, isDiskFull || isCramped)
    let (now, window) = (environment.runtime.clock.wallMicroseconds(), environment.settings.historyMicroseconds)
    do {
      return try await work(on: flusher) {
        let stores = try files.list(trash).compactMap(TrashedStore.init).sorted {
          ($0.time, $0.name) > ($1.time, $1.name)
        }
        if stores.isEmpty { return false }
        var keptCount = 0
        for store in stores {
          // The clock may have been set back.
          let age = max(now, store.time) - min(now, store.time)
          if !isShort, age < window, keptCount < Self.trashStoresMax, mayKeep(store.home) {
            keptCount += 1
            continue
          }
          try engine.destroyStore(at: "\(trash)/\(store.name)/store")
          try files.removeTree("\(trash)/\(store.name)")
        }
        return keptCount > 0
      }
    } catch {
      if isStopped { return false }
      environment.logger.warning("the trash is not emptied; it is tried again", metadata: ["error": "\(error)"])
      return true
    }
  }
}

/// A directory of the trash. Its name has the tablet, its home, and when it was dropped in microseconds since 1970.
private struct TrashedStore {
  let name: String
  let home: TableID
  let time: UInt64

  init?(_ name: String) {
    let parts = name.split(separator: ".")
    guard parts.count == 3, let home = UInt32(parts[1]), let time = UInt64(parts[2]) else { return nil }
    self.name = name
    self.home = TableID(home)
    self.time = time
  }
}
