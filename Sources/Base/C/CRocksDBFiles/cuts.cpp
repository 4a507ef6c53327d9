// A compaction rewrites every file that its input overlaps, and a file is ingested into the last level only where it falls between
// the files there. So a large relation gets files of its own: then writes to other relations, and new ones, leave them alone.

#include "CRocksDBFiles.h"

#include <rocksdb/options.h>
#include <rocksdb/sst_partitioner.h>

#include <algorithm>

using namespace ROCKSDB_NAMESPACE;

namespace {

// The byte of the family, and the storage id.
const size_t relation_bytes = 9;
// Small relations share files.
const uint64_t mixed_bytes_max = 1 << 20;
const char intents = 2;

class RelationCuts final : public SstPartitioner {
 public:
  const char *Name() const override { return "ApusRelationCuts"; }

  PartitionerResult ShouldPartition(const PartitionerRequest &request) override {
    const Slice &last = *request.prev_user_key, &next = *request.current_user_key;
    if (last.empty() || next.empty()) return kNotRequired;
    size_t count = std::min(relation_bytes, next.size());
    if (!last.starts_with(Slice(next.data(), count))) is_mixed = true;
    // Intents lie behind the place of every new relation.
    bool begins_intents = last[0] != intents && next[0] == intents;
    if (!begins_intents && !(is_mixed && request.current_output_file_size >= mixed_bytes_max)) return kNotRequired;
    is_mixed = false;
    return kRequired;
  }

  bool CanDoTrivialMove(const Slice &smallest, const Slice &largest) override {
    return smallest.size() >= relation_bytes && largest.starts_with(Slice(smallest.data(), relation_bytes));
  }

 private:
  // Whether the file would have several relations with the next key.
  bool is_mixed = false;
};

class RelationCutsFactory final : public SstPartitionerFactory {
 public:
  const char *Name() const override { return "ApusRelationCuts"; }
  std::unique_ptr<SstPartitioner> CreatePartitioner(const SstPartitioner::Context &) const override {
    return std::make_unique<RelationCuts>();
  }
};

}  // namespace

void apus_rocksdb_options_cut_at_relations(rocksdb_options_t *options) {
  reinterpret_cast<Options *>(options)->sst_partitioner_factory = std::make_shared<RelationCutsFactory>();
}
