// An idle database of RocksDB holds descriptors for its lock, its directory, its manifest, its empty log and each table file. A
// node has thousands of databases, so this file system opens these files only while they are in use.

#include "descriptors.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <list>
#include <mutex>
#include <set>

using namespace rocksdb;

// NOLINTBEGIN(clang-analyzer-cplusplus.NewDeleteLeaks): the analyzer misses that a status owns its message.
namespace {

Slice nameOf(const std::string &path) {
  const size_t start = path.rfind('/') + 1;
  return {path.data() + start, path.size() - start};
}

/// A status has the error number only as text, at its end.
bool lacksDescriptor(const IOStatus &status) {
  if (status.getState() == nullptr) return false;
  const Slice text(status.getState());
  return text.ends_with(std::strerror(EMFILE)) || text.ends_with(std::strerror(ENFILE));
}

// MARK: Table files

/// The descriptor of one table file. A read under way has its own reference to the file.
struct Slot {
  std::mutex mutex;
  std::shared_ptr<FSRandomAccessFile> file;
  bool wasUsed = true;
  /// Its place in `OpenTables`, while it has a file. That one's mutex guards it.
  std::list<Slot *>::iterator place;
};

/// The table files that are open in this process. It closes those that were not read lately (the clock algorithm).
class OpenTables {
 public:
  /// Never freed: background threads use it until the process ends.
  static OpenTables &shared() {
    static auto *const tables = new OpenTables;
    return *tables;
  }

  /// Gives the slot a file, unless another thread has done so.
  void add(Slot &slot, const std::shared_ptr<FSRandomAccessFile> &file) {
    const size_t countMax = limit();
    const std::lock_guard lock(mutex);
    shrink(countMax - 1);
    const std::lock_guard slotLock(slot.mutex);
    if (slot.file) return;
    slot.file = file;
    slot.place = slots.insert(slots.end(), &slot);
  }

  void remove(Slot &slot) {
    const std::lock_guard lock(mutex);
    if (slot.file) slots.erase(slot.place);
  }

  void closeHalf() {
    const std::lock_guard lock(mutex);
    shrink(slots.size() / 2);
  }

 private:
  /// Clients' sockets leave the node a third of the limit (`FileDescriptors` in `Runtime`).
  static size_t limit() {
    rlimit limits{};
    return getrlimit(RLIMIT_NOFILE, &limits) == 0 ? std::max<size_t>(16, limits.rlim_cur / 6) : 1024;
  }

  void shrink(size_t count) {
    // Readers may mark files as fast as this unmarks them.
    size_t chances = slots.size();
    while (slots.size() > count) {
      Slot &slot = *slots.front();
      const std::lock_guard lock(slot.mutex);
      if (slot.wasUsed && chances > 0) {
        slot.wasUsed = false;
        chances--;
        slots.splice(slots.end(), slots, slots.begin());
      } else {
        slot.file.reset();
        slots.pop_front();
      }
    }
  }

  /// Taken before a slot's.
  std::mutex mutex;
  std::list<Slot *> slots;
};

/// Opens its file again by the path. RocksDB deletes no table file that has a reader, and a file that gets another key keeps its
/// content.
class TableFile final : public FSRandomAccessFile {
 public:
  TableFile(FileSystem &files, std::string path) : files(files), path(std::move(path)) {}
  ~TableFile() override { OpenTables::shared().remove(slot); }

  IOStatus open(std::shared_ptr<FSRandomAccessFile> *file) const {
    {
      const std::lock_guard lock(slot.mutex);
      slot.wasUsed = true;
      *file = slot.file;
    }
    if (*file) return IOStatus::OK();
    std::unique_ptr<FSRandomAccessFile> opened;
    IOStatus status = files.NewRandomAccessFile(path, FileOptions(), &opened, nullptr);
    if (lacksDescriptor(status)) {
      OpenTables::shared().closeHalf();
      status = files.NewRandomAccessFile(path, FileOptions(), &opened, nullptr);
    }
    if (!status.ok()) return status;
    if (pattern != kNormal) opened->Hint(pattern);
    *file = std::move(opened);
    OpenTables::shared().add(slot, *file);
    return status;
  }

  IOStatus Read(uint64_t offset, size_t count, const IOOptions &options, Slice *result, char *scratch,
                IODebugContext *debug) const override {
    std::shared_ptr<FSRandomAccessFile> file;
    const IOStatus status = open(&file);
    return status.ok() ? file->Read(offset, count, options, result, scratch, debug) : status;
  }
  IOStatus Prefetch(uint64_t offset, size_t count, const IOOptions &options, IODebugContext *debug) override {
    std::shared_ptr<FSRandomAccessFile> file;
    const IOStatus status = open(&file);
    return status.ok() ? file->Prefetch(offset, count, options, debug) : status;
  }
  void Hint(AccessPattern wanted) override {
    pattern = wanted;
    std::shared_ptr<FSRandomAccessFile> file;
    if (open(&file).ok()) file->Hint(wanted);
  }

 private:
  FileSystem &files;
  const std::string path;
  std::atomic<AccessPattern> pattern = kNormal;
  mutable Slot slot;
};

// MARK: The other files

/// A manifest, which with our options is written once, or RocksDB's own log, which stays empty. It is open from an append to the
/// next sync.
class SeldomWrittenFile final : public FSWritableFile {
 public:
  SeldomWrittenFile(FileSystem &files, std::string path, const FileOptions &options, std::unique_ptr<FSWritableFile> file)
      : files(files), path(std::move(path)), fileOptions(options), file(std::move(file)) {}

  IOStatus Append(const Slice &data, const IOOptions &options, IODebugContext *debug) override {
    IOStatus status = file ? IOStatus::OK() : files.ReopenWritableFile(path, fileOptions, &file, debug);
    if (status.ok()) status = file->Append(data, options, debug);
    if (status.ok()) size += data.size();
    return status;
  }
  IOStatus Append(const Slice &data, const IOOptions &options, const DataVerificationInfo &, IODebugContext *debug) override {
    return Append(data, options, debug);
  }
  IOStatus Flush(const IOOptions &options, IODebugContext *debug) override {
    return file ? file->Flush(options, debug) : IOStatus::OK();
  }
  IOStatus Sync(const IOOptions &options, IODebugContext *debug) override {
    const IOStatus status = file ? file->Sync(options, debug) : IOStatus::OK();
    return status.ok() ? Close(options, debug) : status;
  }
  IOStatus Fsync(const IOOptions &options, IODebugContext *debug) override {
    const IOStatus status = file ? file->Fsync(options, debug) : IOStatus::OK();
    return status.ok() ? Close(options, debug) : status;
  }
  IOStatus Close(const IOOptions &options, IODebugContext *debug) override {
    const std::unique_ptr<FSWritableFile> closing = std::move(file);
    return closing ? closing->Close(options, debug) : IOStatus::OK();
  }
  uint64_t GetFileSize(const IOOptions &, IODebugContext *) override { return size; }

 private:
  FileSystem &files;
  const std::string path;
  const FileOptions fileOptions;
  std::unique_ptr<FSWritableFile> file;
  uint64_t size = 0;
};

/// Open only for a sync.
class SeldomSyncedDirectory final : public FSDirectory {
 public:
  SeldomSyncedDirectory(FileSystem &files, std::string path) : files(files), path(std::move(path)) {}

  IOStatus Fsync(const IOOptions &options, IODebugContext *debug) override {
    return FsyncWithDirOptions(options, debug, DirFsyncOptions());
  }
  IOStatus FsyncWithDirOptions(const IOOptions &options, IODebugContext *debug, const DirFsyncOptions &reason) override {
    std::unique_ptr<FSDirectory> directory;
    IOStatus status = files.NewDirectory(path, options, &directory, debug);
    // `CURRENT` may name a new manifest already, so a failure here would leave RocksDB in doubt about its files.
    if (lacksDescriptor(status)) {
      sync();
      return IOStatus::OK();
    }
    if (status.ok()) status = directory->FsyncWithDirOptions(options, debug, reason);
    return status.ok() ? directory->Close(options, debug) : status;
  }
  IOStatus Close(const IOOptions &, IODebugContext *) override { return IOStatus::OK(); }

 private:
  FileSystem &files;
  const std::string path;
};

/// Keeps this process from opening a database twice. A node locks its whole data directory against other processes.
class StoreLock final : public FileLock {
 public:
  /// Null where the path is locked.
  static StoreLock *take(const std::string &path) {
    const std::lock_guard lock(held().mutex);
    return held().paths.insert(path).second ? new StoreLock(path) : nullptr;
  }
  ~StoreLock() override {
    const std::lock_guard lock(held().mutex);
    held().paths.erase(path);
  }

 private:
  struct Held {
    std::mutex mutex;
    std::set<std::string> paths;
  };
  static Held &held() {
    static auto *const all = new Held;
    return *all;
  }

  explicit StoreLock(std::string path) : path(std::move(path)) {}

  const std::string path;
};

class FewDescriptors final : public FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char *Name() const override { return "ApusFewDescriptors"; }

  IOStatus NewRandomAccessFile(const std::string &path, const FileOptions &options, std::unique_ptr<FSRandomAccessFile> *file,
                               IODebugContext *debug) override {
    if (options.use_direct_reads || !nameOf(path).ends_with(".sst")) {
      return target()->NewRandomAccessFile(path, options, file, debug);
    }
    auto table = std::make_unique<TableFile>(*target(), path);
    std::shared_ptr<FSRandomAccessFile> opened;
    IOStatus status = table->open(&opened);
    if (status.ok()) *file = std::move(table);
    return status;
  }

  IOStatus NewWritableFile(const std::string &path, const FileOptions &options, std::unique_ptr<FSWritableFile> *file,
                           IODebugContext *debug) override {
    IOStatus status = target()->NewWritableFile(path, options, file, debug);
    const bool isLog = nameOf(path).ends_with(".log");
    if (!status.ok() || !(isLog || nameOf(path).starts_with("MANIFEST-"))) return status;
    *file = std::make_unique<SeldomWrittenFile>(*target(), path, options, std::move(*file));
    return isLog ? (*file)->Close(IOOptions(), debug) : status;
  }

  IOStatus NewDirectory(const std::string &path, const IOOptions &options, std::unique_ptr<FSDirectory> *directory,
                        IODebugContext *debug) override {
    // It fails where the directory is missing.
    IOStatus status = target()->NewDirectory(path, options, directory, debug);
    if (status.ok()) status = (*directory)->Close(options, debug);
    if (status.ok()) *directory = std::make_unique<SeldomSyncedDirectory>(*target(), path);
    return status;
  }

  IOStatus LockFile(const std::string &path, const IOOptions &, FileLock **lock, IODebugContext *) override {
    *lock = StoreLock::take(path);
    return *lock ? IOStatus::OK() : IOStatus::IOError(path, "this process has the database open");
  }
  IOStatus UnlockFile(FileLock *lock, const IOOptions &, IODebugContext *) override {
    delete lock;
    return IOStatus::OK();
  }
};

}  // namespace
// NOLINTEND(clang-analyzer-cplusplus.NewDeleteLeaks)

std::shared_ptr<FileSystem> apus::withFewDescriptors(const std::shared_ptr<FileSystem> &files) {
  return std::make_shared<FewDescriptors>(files);
}
