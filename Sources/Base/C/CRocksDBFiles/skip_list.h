// The entries of a memtable in order, for one writer and any number of readers, without locks. Nothing is ever removed.

#pragma once

#include <endian.h>
#include <rocksdb/memtablerep.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstring>
#include <new>
#include <random>

namespace apus {

class SkipList {
 public:
  using Slice = ROCKSDB_NAMESPACE::Slice;
  /// RocksDB's bytes: the key's length as a varint, the key, the value. The links lie before these, the lowest one nearest.
  using Entry = const char *;

  SkipList() {
    for (Path &path : paths) path.fill(head());
  }

  /// Makes an entry of `count` bytes, for the caller to fill and insert. `allocate` need not align.
  template <typename Allocate>
  char *prepare(size_t count, Allocate allocate) {
    int height = 1;
    for (auto bits = random(); height < height_max && bits % 4 == 0; bits /= 4) ++height;
    char *start = allocate(alignof(Link) - 1 + height * sizeof(Link) + count);
    start += -reinterpret_cast<uintptr_t>(start) % alignof(Link);
    // Until the entry is inserted, its links hold its height.
    for (int level = 0; level < height; ++level, start += sizeof(Link)) new (start) Link(reinterpret_cast<Entry>(height));
    return start;
  }

  /// No other entry has the same key, since each has a sequence number of its own.
  void insert(Entry entry) {
    const int height = static_cast<int>(reinterpret_cast<uintptr_t>(next(entry)));
    const Slice key = key_of(entry);
    Path &path = paths[relation_hash(key) % paths.size()];
    move(path, key, height);
    // From the bottom up: a reader that finds the entry on one level goes on from it on the levels below.
    for (int level = 0; level < height; ++level) {
      link(entry, level).store(next(path[level], level), std::memory_order_relaxed);
      link(path[level], level).store(entry, std::memory_order_release);
      path[level] = entry;
    }
  }

  // Each of these is null where there is no such entry.
  Entry first() const { return next(head()); }
  Entry last() const { return divide([](Entry) { return true; }).before; }
  Entry first_from(Slice key) const { return divide([key](Entry entry) { return is_before(entry, key); }).behind; }
  Entry last_before(Slice key) const { return divide([key](Entry entry) { return is_before(entry, key); }).before; }
  Entry last_through(Slice key) const { return divide([key](Entry entry) { return !is_less(key, key_of(entry)); }).before; }
  static Entry next(Entry entry, int level = 0) { return link(entry, level).load(std::memory_order_acquire); }

  static Slice key_of(Entry entry) {
    size_t count = 0;
    for (int shift = 0;; shift += 7) {
      count |= static_cast<size_t>(*entry & 0x7f) << shift;
      if (!(*entry++ & 0x80)) return Slice(entry, count);
    }
  }

 private:
  static constexpr int height_max = 11;
  using Link = std::atomic<Entry>;
  /// For each level, an entry of that level or the head. None lies behind that of the lowest level.
  using Path = std::array<Entry, height_max>;
  struct Gap {
    Entry before, behind;
  };

  std::array<Link, height_max> head_links{};
  /// To the last entry that each relation got: a batch is in key order, so the next one belongs near it. Relations may share one.
  std::array<Path, 31> paths;
  std::minstd_rand random;

  Entry head() const { return reinterpret_cast<Entry>(head_links.data() + height_max); }
  static Link &link(Entry entry, int level) { return reinterpret_cast<Link *>(const_cast<char *>(entry))[-1 - level]; }

  static uint64_t word(const char *bytes) {
    uint64_t value;
    std::memcpy(&value, bytes, sizeof value);
    return value;
  }

  /// Of the family's byte and the storage id.
  static uint64_t relation_hash(Slice key) { return key.size() < 17 ? 0 : be64toh(word(key.data() + 1)) * 2 + key[0]; }

  /// A key ends in eight bytes, little-endian: its type in the lowest, and its sequence number above that.
  /// Keys ascend by the bytes before these, and then descend by their sequence numbers.
  static bool is_less(Slice a, Slice b) {
    const size_t a_count = a.size() - 8, b_count = b.size() - 8, shared = std::min(a_count, b_count);
    for (size_t place = 0; place < shared; place += 8) {
      // The last word may reach into the eight bytes at the end.
      const uint64_t x = be64toh(word(a.data() + place)), y = be64toh(word(b.data() + place));
      if (x != y && place + __builtin_clzll(x ^ y) / 8 < shared) return x < y;
    }
    if (a_count != b_count) return a_count < b_count;
    return le64toh(word(a.data() + a_count)) >> 8 > le64toh(word(b.data() + b_count)) >> 8;
  }

  static bool is_before(Entry entry, Slice key) { return entry && is_less(key_of(entry), key); }

  /// Narrows a gap to two neighbours on one level.
  template <typename Passes>
  static void narrow(Gap &gap, int level, Passes passes) {
    Entry entry = next(gap.before, level);
    for (; entry != gap.behind && passes(entry); entry = next(entry, level)) gap.before = entry;
    gap.behind = entry;
  }

  /// The last entry that passes and the first one that does not.
  template <typename Passes>
  Gap divide(Passes passes) const {
    Gap gap{head(), nullptr};
    for (int level = height_max - 1; level >= 0; --level) narrow(gap, level, passes);
    return {gap.before == head() ? nullptr : gap.before, gap.behind};
  }

  /// Gives the path, on its lowest `height` levels at least, the last entry before the key.
  void move(Path &path, Slice key, int height) {
    int level = height - 1;
    if (is_before(path[0] == head() ? nullptr : path[0], key)) {
      while (level < height_max - 1 && is_before(next(path[level], level), key)) ++level;
    } else {
      level = height_max - 1;
      path[level] = head();
    }
    for (Gap gap{path[level], nullptr}; level >= 0; --level) {
      narrow(gap, level, [key](Entry entry) { return is_before(entry, key); });
      path[level] = gap.before;
    }
  }
};

}  // namespace apus
