import Executor
import Keys
import Node
import Runtime

/// The JSON of `/folder`: what the data folder of this node has of tablets, whatever the catalog says.
package struct FolderDocument: Codable, Sendable {
  package struct Tablet: Codable, Sendable {
    package var id: UInt64
    /// Stores, checkpoints on their way to other nodes, and the files of the backlog.
    package var stores: [Store]
    /// Segments of the write-ahead log that have entries of it. They go when no replica needs them.
    package var logSegments: Int
  }

  /// Rows that a running query keeps on the disk.
  package struct SpillFile: Codable, Sendable {
    package var name: String
    package var bytes: UInt64
    /// Those that the query has read.
    package var tablets: [UInt64]
  }

  package struct Store: Codable, Sendable {
    package var name: String
    package var bytes: UInt64
  }

  package var node: UInt32
  package var cloud: String
  package var region: String
  package var zone: String
  package var tablets: [Tablet]
  /// Tablets whose stores still have rows of those that they were split from.
  package var untrimmed: [UInt64]
  package var spillFiles: [SpillFile]
  /// Tablets, the catalog among them, whose files may still have values of confined relations that do not belong there.
  package var toErase: [UInt64]?
  /// The same of the write-ahead log.
  package var erasesLog: Bool?
}

extension FolderDocument {
  static func read(of node: NodeCore, spillSpace: SpillSpace?) async -> FolderDocument {
    let (runtime, configuration) = (node.runtime, node.configuration)
    var tablets = node.log.segmentCounts.filter { $0.key != UInt64.max }.mapValues { count in
      Tablet(id: 0, stores: [], logSegments: count)
    }
    // Files are looked at where it keeps no tablet waiting.
    let loop = runtime.queries.first ?? runtime.loops[0]
    let (stores, spillFiles) =
      await withCheckedContinuation { continuation in
        loop.execute {
          let stores = Self.stores(in: "\(configuration.dataDirectory)/tablets", files: runtime.files)
          continuation.resume(returning: (stores, spillSpace?.listFiles() ?? []))
        }
      } as ([UInt64: [Store]], [(name: String, byteCount: UInt64, tablets: [TabletID])])
    var (untrimmed, toErase, erasesLog): ([UInt64], [UInt64], Bool) = ([], [], false)
    for host in node.tablets.hosts {
      untrimmed += await host.tabletsWithForeignRows.map(\.rawValue)
      toErase += await host.tabletsToErase.map(\.rawValue)
      if await host.mustEraseLog { erasesLog = true }
    }
    for (id, found) in stores { tablets[id, default: Tablet(id: 0, stores: [], logSegments: 0)].stores = found }
    return FolderDocument(
      node: configuration.node.rawValue, cloud: configuration.cloud, region: configuration.region,
      zone: configuration.zone,
      tablets: tablets.sorted { $0.key < $1.key }.map { id, tablet in
        Tablet(id: id, stores: tablet.stores, logSegments: tablet.logSegments)
      }, untrimmed: untrimmed.sorted(),
      spillFiles: spillFiles.map { SpillFile(name: $0.name, bytes: $0.byteCount, tablets: $0.tablets.map(\.rawValue)) },
      toErase: toErase.sorted(), erasesLog: erasesLog)
  }

  /// By tablet. What vanishes meanwhile is left out.
  private static func stores(in directory: String, files: any FileSystem) -> [UInt64: [Store]] {
    var found: [UInt64: [Store]] = [:]
    for name in (try? files.list(directory)) ?? [] {
      // A tablet's folder has its name, as `t7`.
      guard name.first == "t", let id = UInt64(name.dropFirst()) else { continue }
      found[id] = ((try? files.list("\(directory)/\(name)")) ?? []).map { store in
        let path = "\(directory)/\(name)/\(store)"
        let inside = (try? files.list(path)) ?? []
        let sizes = inside.isEmpty ? [try? files.size(path)] : inside.map { try? files.size("\(path)/\($0)") }
        return Store(name: store, bytes: sizes.reduce(0) { $0 + ($1 ?? 0) })
      }
    }
    return found
  }
}
