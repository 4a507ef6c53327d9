import CRocksDB
import Synchronization

/// Decides whether the next memtable of a store gets a bloom filter. A filter of 128 KiB spares most reads of other documents their
/// search in the memtable, but it doubles the memory of an idle store. So where an engine has many stores, only busy ones have it.
final class MemtableFilter: Sendable {
  /// Counts the open stores of an engine.
  final class Census: Sendable {
    fileprivate let count = Atomic(0)
    fileprivate let countMax: Int

    /// - Parameter countMax: up to so many stores all have a filter.
    init(countMax: Int) { self.countMax = countMax }

    fileprivate var isFew: Bool { count.load(ordering: .relaxed) <= countMax }
  }

  /// The size of a filter, as a share of the write buffer.
  private static let share = 1.0 / 256
  /// A store that flushes so many bytes is busy.
  private static let busyBytes = 1 << 20

  private let census: Census
  private let writeBufferBytes: Int
  private let isOn: Atomic<Bool>

  init(in census: Census, writeBufferBytes: Int) {
    census.count.add(1, ordering: .relaxed)
    self.census = census
    self.writeBufferBytes = writeBufferBytes
    isOn = Atomic(census.isFew)
  }

  deinit { census.count.subtract(1, ordering: .relaxed) }

  /// The value of RocksDB's option.
  var ratio: Double { isOn.load(ordering: .relaxed) ? Self.share : 0 }
  var byteCount: Int { Int(Double(writeBufferBytes) * ratio) }

  /// Call before the flush of a memtable that has entries. A store that cannot change its option goes on as before.
  func adapt(_ database: RocksDBHandle, toFlushOf bytes: Int) {
    let isWanted = bytes >= Self.busyBytes || census.isFew
    guard isWanted != isOn.load(ordering: .relaxed) else { return }
    let changed: Void? = try? StorageError.check { message in
      unsafe "memtable_prefix_bloom_size_ratio".withCString { name in
        unsafe "\(isWanted ? Self.share : 0)".withCString { value in
          unsafe rocksdb_set_options(database.pointer, 1, [name], [value], message)
        }
      }
    }
    if changed != nil { isOn.store(isWanted, ordering: .relaxed) }
  }
}
