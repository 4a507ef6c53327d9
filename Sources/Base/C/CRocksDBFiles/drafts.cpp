// A draft is a store that its maker discards after a crash. RocksDB would sync its files some twenty times in a row.

#include "drafts.h"

#include "CRocksDBFiles.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <future>
#include <mutex>
#include <set>
#include <thread>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;

/// Clients wait for a draft, and then until its store is open.
constexpr auto compactionPause = std::chrono::milliseconds(500);
std::atomic<Clock::time_point> pauseEnd{Clock::time_point()};

std::mutex guard;
// Never freed: background threads use it until the process ends.
auto &drafts = *new std::set<std::string>;

/// Returns 0, or the error number.
int syncPath(const std::string &path) {
  const int descriptor = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return errno;
  const int error = fsync(descriptor) == 0 ? 0 : errno;
  close(descriptor);
  return error;
}

/// A file with a second name is one of the origin, which has synced it.
bool isShared(const std::string &path) {
  struct stat status;
  return stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode) && status.st_nlink > 1;
}

}  // namespace

bool apus::isInDraft(const std::string &path) {
  const std::lock_guard lock(guard);
  for (const auto &draft : drafts) {
    // RocksDB makes a checkpoint under the second name.
    for (const char *suffix : {"/", ".tmp/"}) {
      if ((path + "/").rfind(draft + suffix, 0) == 0) return true;
    }
  }
  return false;
}

void apus::yieldToDrafts() { std::this_thread::sleep_until(pauseEnd.load()); }

void apus_rocksdb_begin_draft(const char *directory) {
  pauseEnd = Clock::now() + compactionPause;
  const std::lock_guard lock(guard);
  drafts.insert(directory);
}

void apus_rocksdb_end_draft(const char *directory) {
  pauseEnd = Clock::now() + compactionPause;
  const std::lock_guard lock(guard);
  drafts.erase(directory);
}

int apus_rocksdb_sync_draft(const char *directory) {
  std::vector<std::future<int>> syncs;
  syncs.push_back(std::async(syncPath, std::string(directory)));
  std::error_code listing;
  for (std::filesystem::recursive_directory_iterator entry(directory, listing), end; !listing && entry != end;
       entry.increment(listing)) {
    if (!isShared(entry->path())) syncs.push_back(std::async(syncPath, entry->path().string()));
  }
  int first = listing.value();
  for (auto &sync : syncs) {
    const int error = sync.get();
    if (first == 0) first = error;
  }
  return first;
}
