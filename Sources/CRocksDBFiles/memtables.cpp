// Debian builds RocksDB with its assertions, so a memtable compares some forty keys for each one that it takes. RocksDB's own
// comparison goes through three calls and a counter. This one gives the same order in one call.

#include "CRocksDBFiles.h"

#include <endian.h>
#include <rocksdb/memtablerep.h>
#include <rocksdb/options.h>

#include <algorithm>
#include <cstring>

using namespace ROCKSDB_NAMESPACE;

namespace {

uint64_t word(const char *bytes) {
  uint64_t value;
  std::memcpy(&value, bytes, sizeof value);
  return value;
}

/// A key in a memtable ends in eight bytes, little-endian: its type in the lowest, and its sequence number above that.
/// Keys ascend by the bytes before these, and then descend by their sequence numbers.
int compare(Slice a, Slice b) {
  const size_t aCount = a.size() - 8, bCount = b.size() - 8, shared = std::min(aCount, bCount);
  for (size_t place = 0; place < shared; place += 8) {
    // The last word may reach into the eight bytes at the end.
    const uint64_t x = be64toh(word(a.data() + place)), y = be64toh(word(b.data() + place));
    if (x != y && place + __builtin_clzll(x ^ y) / 8 < shared) return x < y ? -1 : 1;
  }
  if (aCount != bCount) return aCount < bCount ? -1 : 1;
  const uint64_t x = le64toh(word(a.data() + aCount)) >> 8, y = le64toh(word(b.data() + bCount)) >> 8;
  return x == y ? 0 : x > y ? -1 : 1;
}

class Order final : public MemTableRep::KeyComparator {
 public:
  /// The key's length comes first, as a varint.
  Slice decode_key(const char *entry) const override {
    return entry[0] & 0x80 ? KeyComparator::decode_key(entry) : Slice(entry + 1, static_cast<size_t>(entry[0]));
  }
  int operator()(const char *a, const char *b) const override { return compare(decode_key(a), decode_key(b)); }
  int operator()(const char *a, const Slice &b) const override { return compare(decode_key(a), b); }
};

class Memtables final : public SkipListFactory {
 public:
  using SkipListFactory::CreateMemTableRep;
  MemTableRep *CreateMemTableRep(const MemTableRep::KeyComparator &, Allocator *allocator, const SliceTransform *prefixes,
                                 Logger *logger) override {
    // Never freed: background threads use it until the process ends.
    static const Order &order = *new Order;
    return SkipListFactory::CreateMemTableRep(order, allocator, prefixes, logger);
  }
};

}  // namespace

void apus_rocksdb_options_compare_directly(rocksdb_options_t *options) {
  reinterpret_cast<Options *>(options)->memtable_factory = std::make_shared<Memtables>();
}
