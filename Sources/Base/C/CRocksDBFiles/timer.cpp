// RocksDB's timer flushes the info log of each database every 10 s, and no option turns that off. With 5,000 stores its thread would
// wake 500 times a second. Our stores have no info log, and none of the timer's other tasks: dumps of statistics, and times for tiered
// storage. So these definitions take the place of the static library's scheduler, which the linker then leaves out.

#include <rocksdb/status.h>
#include <rocksdb/version.h>

#include <cstdint>
#include <functional>

// The class is not in RocksDB's public headers. Other versions keep their timer.
#if ROCKSDB_MAJOR == 7 && ROCKSDB_MINOR == 8

namespace ROCKSDB_NAMESPACE {

class Timer;
enum class PeriodicTaskType : uint8_t;

class PeriodicTaskScheduler {
 public:
  Status Register(PeriodicTaskType, const std::function<void()> &);
  Status Register(PeriodicTaskType, const std::function<void()> &, uint64_t period_seconds);
  Status Unregister(PeriodicTaskType);
  static Timer *Default();
};

Status PeriodicTaskScheduler::Register(PeriodicTaskType, const std::function<void()> &) { return Status::OK(); }
Status PeriodicTaskScheduler::Register(PeriodicTaskType, const std::function<void()> &, uint64_t) { return Status::OK(); }
Status PeriodicTaskScheduler::Unregister(PeriodicTaskType) { return Status::OK(); }
Timer *PeriodicTaskScheduler::Default() { return nullptr; }

}  // namespace ROCKSDB_NAMESPACE

#endif
