import CRocksDB

/// RocksDB as the engine of a node. All its stores share one block cache, one row cache and one pool of background threads.
@safe package final class RocksDBEngine: StorageEngine {
  /// What the stores of a node share.
  package struct Settings: Sendable {
    /// Memory for uncompressed blocks of all stores, index and filter blocks included.
    package var blockCacheBytes = 128 << 20
    /// Memory for newest versions of rows, see `RowCache`; 0 for none.
    package var rowCacheBytes = 64 << 20
    /// Memory for columns that are scanned often, see `ColumnCache`; 0 for none.
    package var columnCacheBytes = 64 << 20
    /// Threads for compactions, of all stores together: one may rewrite a whole store while another takes the flushed
    /// files of the others together. Flushes have threads of their own.
    package var compactionThreads = 2
    /// Of how many files a store keeps a reader.
    package var openFilesMax = 256
    /// With more open stores than this, only busy ones have a `MemtableFilter`.
    package var filteredStoresMax = 256
    /// What has to be free on the disk for a new store or a checkpoint.
    package var freeBytesMin: UInt64 = 4 << 20
    /// Plain or encrypted.
    package var files = StoreFiles.plain

    package init() {}
  }

  // Both are thread-safe in RocksDB, and freed in `deinit` only; each open database has its own reference to them.
  nonisolated(unsafe) private let cache: OpaquePointer
  nonisolated(unsafe) private let environment: OpaquePointer
  private let settings: Settings
  package let rows: RowCache
  private let census: MemtableFilter.Census

  package init(_ settings: Settings = Settings()) {
    self.settings = settings
    census = MemtableFilter.Census(countMax: settings.filteredStoresMax)
    rows = RowCache(
      bytesMax: settings.rowCacheBytes, columns: ColumnCache.Settings(bytesMax: settings.columnCacheBytes))
    // Few shards: a block that is larger than its shard is read anew at each use, and a file without partitions may
    // have a bloom filter of more than a mebibyte, which by default a shard would have.
    let cacheOptions = unsafe rocksdb_lru_cache_options_create()!
    defer { unsafe rocksdb_lru_cache_options_destroy(cacheOptions) }
    unsafe rocksdb_lru_cache_options_set_capacity(cacheOptions, settings.blockCacheBytes)
    unsafe rocksdb_lru_cache_options_set_num_shard_bits(cacheOptions, 1)
    unsafe cache = rocksdb_cache_create_lru_opts(cacheOptions)
    unsafe environment = rocksdb_create_default_env()
    unsafe rocksdb_env_set_low_priority_background_threads(environment, CInt(settings.compactionThreads))
    // These also delete obsolete files, which may take longer than a flush.
    unsafe rocksdb_env_set_high_priority_background_threads(environment, 2)
  }

  deinit {
    unsafe rocksdb_cache_destroy(cache)
    unsafe rocksdb_env_destroy(environment)
  }

  package func openStore(at directory: String, options: StoreOptions) throws(StorageError) -> any Store {
    let retention = SharedRetention()
    let native = try unsafe makeOptions(options)
    defer { unsafe rocksdb_options_destroy(native) }
    unsafe rocksdb_options_set_compaction_filter_factory(native, makeCompactionFilterFactory(retention))
    let filter = MemtableFilter(in: census, writeBufferBytes: options.writeBufferBytes)
    unsafe rocksdb_options_set_memtable_prefix_bloom_size_ratio(native, filter.ratio)
    let isNew = !StoreDirectory(directory).hasStore
    if isNew, options.isFrozen { throw .missing(directory) }
    if isNew { try StoreDirectory(directory).requireRoom(bytes: settings.freeBytesMin) }
    let store = try RocksDBStore(
      unsafe RocksDBHandle(open: directory, options: native), retention: retention, rows: rows.part(),
      filter: filter)
    if isNew { try StoreDirectory(directory).syncName() }
    return try LinkedStore.around(store, at: directory, in: self)
  }

  package func fork(_ store: any Store, to directory: String, change: (any Store) throws -> Void) throws {
    // This fails for a store that is open, whose syncs must go on.
    try destroyStore(at: directory)
    unsafe apus_rocksdb_begin_draft(directory)
    defer { unsafe apus_rocksdb_end_draft(directory) }
    try copy(store, to: directory, change: change)
    try StoreDirectory(directory).syncDraft()
  }

  package func destroyStore(at directory: String) throws(StorageError) {
    guard StoreDirectory(directory).exists else { return }
    // RocksDB makes a checkpoint under the second name, which a crash may leave.
    for suffix in ["", ".tmp"] { try destroyStore(at: LinkedStore.sourceDirectory(in: directory) + suffix) }
    let native = unsafe rocksdb_options_create()
    defer { unsafe rocksdb_options_destroy(native) }
    unsafe apus_rocksdb_options_use_files(native, settings.files.native)
    try StorageError.check { unsafe rocksdb_destroy_db(native, directory, $0) }
    try StoreDirectory(directory).remove()
  }

  package func files(at directory: String) throws(StorageError) -> [StoreFile] {
    try StoreDirectory(directory).list(in: settings.files)
  }

  package func readFile(
    _ name: String, at directory: String, offset: Int, count: Int
  ) throws(StorageError) -> [UInt8] {
    try settings.files.read(StoreDirectory(directory).path(name), offset: offset, count: count)
  }

  package func appendFile(_ name: String, at directory: String, bytes: [UInt8]) throws(StorageError) {
    let path = try StoreDirectory(directory).path(name)
    try StoreDirectory(directory).create()
    try settings.files.append(bytes, to: path)
  }

  package func finishReceiving(at directory: String) throws(StorageError) {
    try StoreDirectory(directory).sync()
  }

  /// The options of one store. The caller frees them; what they own is shared with the databases opened by them.
  private func makeOptions(_ options: StoreOptions) throws(StorageError) -> OpaquePointer {
    let base = unsafe rocksdb_options_create()!
    defer { unsafe rocksdb_options_destroy(base) }
    unsafe rocksdb_options_set_env(base, environment)
    unsafe rocksdb_options_set_create_if_missing(base, 1)

    // Memtables: small blocks, a backstop size, and no stall before several of them wait to be flushed.
    unsafe rocksdb_options_set_write_buffer_size(base, options.writeBufferBytes)
    unsafe rocksdb_options_set_arena_block_size(base, options.arenaBlockBytes)
    unsafe rocksdb_options_set_max_write_buffer_number(base, 6)
    unsafe rocksdb_options_set_allow_concurrent_memtable_write(base, 0)
    unsafe rocksdb_options_set_enable_write_thread_adaptive_yield(base, 0)

    // Shape: one compaction of a small store takes all of it, so tombstones can go. Writes are never slowed down.
    unsafe rocksdb_options_set_level_compaction_dynamic_level_bytes(base, 1)
    // A flushed file spans nearly all keys, so its compaction rewrites the whole level below it. That level stays small.
    unsafe rocksdb_options_set_max_bytes_for_level_base(base, 48 << 20)
    unsafe rocksdb_options_set_target_file_size_base(base, 32 << 20)
    unsafe rocksdb_options_set_disable_auto_compactions(base, options.isFrozen ? 1 : 0)
    unsafe rocksdb_options_set_level0_file_num_compaction_trigger(base, 4)
    unsafe rocksdb_options_set_level0_slowdown_writes_trigger(base, 1_000)
    unsafe rocksdb_options_set_level0_stop_writes_trigger(base, 2_000)
    unsafe rocksdb_options_set_soft_pending_compaction_bytes_limit(base, 0)
    unsafe rocksdb_options_set_hard_pending_compaction_bytes_limit(base, 0)
    unsafe rocksdb_options_set_max_compaction_bytes(base, 1 << 40)
    unsafe rocksdb_options_set_compression(base, CInt(rocksdb_lz4_compression))

    // Files go to the disk while they are written. A sync of a whole file would hold up the syncs of the log.
    unsafe rocksdb_options_set_bytes_per_sync(base, 256 << 10)

    // Idle stores: about 100 KiB less for each with small buffers and an unsharded table of open files.
    unsafe rocksdb_options_set_writable_file_max_buffer_size(base, 16 << 10)
    unsafe rocksdb_options_set_table_cache_numshardbits(base, 0)

    // Opening: no scan of files, no threads for it, no statistics.
    unsafe rocksdb_options_set_max_open_files(base, CInt(settings.openFilesMax))
    unsafe rocksdb_options_set_max_file_opening_threads(base, 1)
    unsafe rocksdb_options_set_skip_stats_update_on_db_open(base, 1)
    unsafe rocksdb_options_set_skip_checking_sst_file_sizes_on_db_open(base, 1)
    unsafe rocksdb_options_set_stats_dump_period_sec(base, 0)
    unsafe rocksdb_options_set_stats_persist_period_sec(base, 0)
    unsafe rocksdb_options_set_avoid_unnecessary_blocking_io(base, 1)
    // The manifest has the first and last key of each file. Written anew with each change, it forgets those of files that are gone.
    unsafe rocksdb_options_set_max_manifest_file_size(base, 1)

    let table = unsafe rocksdb_block_based_options_create()!
    defer { unsafe rocksdb_block_based_options_destroy(table) }
    unsafe rocksdb_block_based_options_set_format_version(table, 5)
    unsafe rocksdb_block_based_options_set_block_size(table, 8 << 10)
    // A seek walks from one restart point to its key, entry by entry; with RocksDB's 16 that was a quarter of it.
    unsafe rocksdb_block_based_options_set_block_restart_interval(table, 4)
    unsafe rocksdb_block_based_options_set_block_cache(table, cache)
    unsafe rocksdb_block_based_options_set_cache_index_and_filter_blocks(table, 1)
    unsafe rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(table, 1)
    // Index and filter come in partitions, so a read that misses the cache fetches 4 KiB of each, whatever the file's size.
    unsafe rocksdb_block_based_options_set_index_type(
      table, CInt(rocksdb_block_based_table_index_type_two_level_index_search))
    unsafe rocksdb_block_based_options_set_partition_filters(table, 1)
    unsafe rocksdb_block_based_options_set_metadata_block_size(table, 4 << 10)
    unsafe rocksdb_block_based_options_set_pin_top_level_index_and_filter(table, 1)
    unsafe rocksdb_block_based_options_set_whole_key_filtering(table, 0)
    unsafe rocksdb_block_based_options_set_filter_policy(
      table, rocksdb_filterpolicy_create_bloom_full(options.bloomBitsPerKey))
    unsafe rocksdb_options_set_block_based_table_factory(base, table)
    unsafe rocksdb_options_set_prefix_extractor(base, makeDocumentKeyExtractor())

    // The C interface has no functions for these. Closing must not flush, since the caller decides what is durable.
    // Files get no room ahead of their content: a node with many stores has to start on a disk that is nearly full.
    // A writer waits for its last piece before it sends the next, so the disk's queue stays short.
    let native = unsafe rocksdb_options_create()!
    do {
      try StorageError.check {
        unsafe rocksdb_get_options_from_string(
          base, "avoid_flush_during_shutdown=true;allow_fallocate=false;strict_bytes_per_sync=true", native, $0)
      }
    } catch {
      unsafe rocksdb_options_destroy(native)
      throw error
    }
    unsafe apus_rocksdb_options_use_files(native, settings.files.native)
    unsafe apus_rocksdb_options_record_times(native)
    unsafe apus_rocksdb_options_cut_at_relations(native)
    unsafe apus_rocksdb_options_use_own_memtable(native)
    return unsafe native
  }
}
