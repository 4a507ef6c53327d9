// An increment of a backup wants the versions after some time. It reads only the files that have any. RocksDB's C interface has
// neither table properties nor table filters.

#include "CRocksDBFiles.h"

#include <rocksdb/options.h>
#include <rocksdb/table_properties.h>

#include <algorithm>
#include <cstdlib>

using namespace ROCKSDB_NAMESPACE;

namespace {

const char *const property = "apus.newest";

class Newest final : public TablePropertiesCollector {
 public:
  const char *Name() const override { return "ApusNewest"; }

  // The layout is `VersionedKey`'s behind the byte of the family. Reserved keys begin with four zero bytes.
  Status AddUserKey(const Slice &key, const Slice &, EntryType, SequenceNumber, uint64_t) override {
    if (key.size() < 17 || key[0] != 1 || (key[1] | key[2] | key[3] | key[4]) == 0) return Status::OK();
    uint64_t inverted = 0;
    for (size_t place = key.size() - 12; place < key.size() - 4; place++) {
      inverted = inverted << 8 | static_cast<uint8_t>(key[place]);
    }
    newest = std::max(newest, ~inverted);
    return Status::OK();
  }

  Status Finish(UserCollectedProperties *properties) override {
    (*properties)[property] = std::to_string(newest);
    return Status::OK();
  }

  UserCollectedProperties GetReadableProperties() const override { return {}; }

 private:
  uint64_t newest = 0;
};

class NewestFactory final : public TablePropertiesCollectorFactory {
 public:
  const char *Name() const override { return "ApusNewest"; }
  TablePropertiesCollector *CreateTablePropertiesCollector(Context) override { return new Newest(); }
};

}  // namespace

// Each structure of the C interface begins with the options that it stands for.

void apus_rocksdb_options_record_times(rocksdb_options_t *options) {
  reinterpret_cast<Options *>(options)->table_properties_collector_factories.push_back(
      std::make_shared<NewestFactory>());
}

void apus_rocksdb_readoptions_skip_files_through(rocksdb_readoptions_t *options, unsigned long long time) {
  auto *native = reinterpret_cast<ReadOptions *>(options);
  native->fill_cache = false;
  native->table_filter = [time](const TableProperties &file) {
    auto newest = file.user_collected_properties.find(property);
    return newest == file.user_collected_properties.end() || std::strtoull(newest->second.c_str(), nullptr, 10) > time;
  };
}
