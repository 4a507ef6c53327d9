// A flushed file spans nearly all keys, so RocksDB rewrites the whole level below for every four of them, however small they are.
// Version 7.8 merges them among themselves only while that level is busy, and its C interface cannot ask for it.

#include "small_files.h"

#include "CRocksDBFiles.h"

#include <rocksdb/db.h>
#include <rocksdb/metadata.h>

using namespace ROCKSDB_NAMESPACE;

namespace {

// The next flush would start a compaction into the level below.
const size_t file_count = 3;
// The caller's thread waits for the merge.
const uint64_t merged_bytes_max = 8 << 20;
// Flushed files go down once they have this part of the size of the level below.
const uint64_t share_divisor = 8;
// The oldest file is left alone while it is so many times as large as the others together.
const uint64_t size_ratio = 4;

thread_local bool is_merging = false;

// The C interface's structure begins with a pointer to the database.
DB &databaseOf(rocksdb_t *database) { return **reinterpret_cast<DB **>(database); }

uint64_t bytesBelowFlushed(const ColumnFamilyMetaData &store) {
  for (const auto &level : store.levels) {
    if (level.level > 0 && level.size > 0) return level.size;
  }
  return 0;
}

}  // namespace

bool apus::isMergingSmallFiles() { return is_merging; }

uint64_t apus_rocksdb_last_sequence(rocksdb_t *database) { return databaseOf(database).GetLatestSequenceNumber(); }

void apus_rocksdb_merge_small_files(rocksdb_t *database, uint64_t flushed_sequence) {
  ColumnFamilyMetaData store;
  databaseOf(database).GetColumnFamilyMetaData(&store);
  const LevelMetaData &flushed = store.levels[0];
  if (flushed.files.size() != file_count || flushed.size > merged_bytes_max) return;
  if (flushed.size > bytesBelowFlushed(store) / share_divisor) return;

  std::vector<std::string> names;
  uint64_t bytes = 0;
  // The newest file comes first.
  for (const auto &file : flushed.files) {
    // RocksDB orders these files by their last sequence number. An ingested file may be ahead of writes that are still in memory:
    // merged with it, older versions of their keys would come to lie before them.
    if (file.being_compacted || file.smallest_seqno > flushed_sequence) return;
    if (names.size() >= 2 && file.size > size_ratio * bytes) break;
    names.push_back(file.name);
    bytes += file.size;
  }
  CompactionOptions options;
  // This value stands for the store's own compression.
  options.compression = kDisableCompressionOption;
  is_merging = true;
  // After a failure the files stay as they are. RocksDB treats a fault of the disk as it does in any compaction.
  databaseOf(database).CompactFiles(options, names, 0).PermitUncheckedError();
  is_merging = false;
}
