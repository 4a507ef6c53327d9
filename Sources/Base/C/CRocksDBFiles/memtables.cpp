// Debian builds RocksDB with its assertions, so its own memtable compares some forty keys for each one that it takes. This one
// compares a few for a key in a sorted batch.

#include "CRocksDBFiles.h"

#include <rocksdb/options.h>
#include <rocksdb/version.h>

// A memtable needs two classes that RocksDB's public headers only name. Other versions keep RocksDB's own memtable.
#if ROCKSDB_MAJOR == 7 && ROCKSDB_MINOR == 8

#include "skip_list.h"

namespace ROCKSDB_NAMESPACE {
class Arena {
 public:
  char *AllocateAligned(size_t bytes, size_t huge_page_size, Logger *logger);
};
class LookupKey {
 public:
  /// Its first member: the key with its length, as an entry begins.
  const char *start_;
};
}  // namespace ROCKSDB_NAMESPACE

using namespace ROCKSDB_NAMESPACE;
using apus::SkipList;

namespace {

class Entries final : public MemTableRep::Iterator {
 public:
  explicit Entries(const SkipList &list) : list(list) {}

  bool Valid() const override { return entry != nullptr; }
  const char *key() const override { return entry; }
  void Next() override {
    entry = SkipList::next(entry);
    if (entry) __builtin_prefetch(SkipList::next(entry));
  }
  void Prev() override { entry = list.last_before(SkipList::key_of(entry)); }
  void Seek(const Slice &key, const char *encoded) override { entry = list.first_from(either(key, encoded)); }
  void SeekForPrev(const Slice &key, const char *encoded) override { entry = list.last_through(either(key, encoded)); }
  void SeekToFirst() override { entry = list.first(); }
  void SeekToLast() override { entry = list.last(); }

 private:
  const SkipList &list;
  SkipList::Entry entry = nullptr;

  static Slice either(Slice key, const char *encoded) { return encoded ? SkipList::key_of(encoded) : key; }
};

class Memtable final : public MemTableRep {
 public:
  using MemTableRep::MemTableRep;

  KeyHandle Allocate(const size_t count, char **entry) override {
    return *entry = list.prepare(count, [this](size_t total) {
      char *start;
      MemTableRep::Allocate(total, &start);
      return start;
    });
  }

  void Insert(KeyHandle entry) override { list.insert(static_cast<SkipList::Entry>(entry)); }

  bool Contains(const char *encoded) const override {
    const Slice key = SkipList::key_of(encoded);
    const auto entry = list.first_from(key);
    return entry && SkipList::key_of(entry) == key;
  }

  void Get(const LookupKey &key, void *context, bool (*wants_next)(void *, const char *)) override {
    auto entry = list.first_from(SkipList::key_of(key.start_));
    while (entry && wants_next(context, entry)) entry = SkipList::next(entry);
  }

  /// RocksDB's allocator counts the entries.
  size_t ApproximateMemoryUsage() override { return 0; }

  Iterator *GetIterator(Arena *arena) override {
    return arena ? new (arena->AllocateAligned(sizeof(Entries), 0, nullptr)) Entries(list) : new Entries(list);
  }

 private:
  SkipList list;
};

/// A store's options file goes on naming RocksDB's skip list, which every release and tool knows.
class Memtables final : public SkipListFactory {
 public:
  using SkipListFactory::CreateMemTableRep;
  MemTableRep *CreateMemTableRep(const MemTableRep::KeyComparator &, Allocator *allocator, const SliceTransform *,
                                 Logger *) override {
    return new Memtable(allocator);
  }
  bool IsInsertConcurrentlySupported() const override { return false; }
  bool CanHandleDuplicatedKey() const override { return false; }
};

}  // namespace

void apus_rocksdb_options_use_own_memtable(rocksdb_options_t *options) {
  reinterpret_cast<Options *>(options)->memtable_factory = std::make_shared<Memtables>();
}

#else

void apus_rocksdb_options_use_own_memtable(rocksdb_options_t *) {}

#endif
