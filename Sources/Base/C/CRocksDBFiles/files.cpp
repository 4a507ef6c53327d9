// RocksDB recovers by itself from ENOSPC, and takes every other failed write for the end of the database. Its C interface cannot
// change that, so this file puts a file system in between. It also leaves out the syncs of drafts, and checks table files.

#include "CRocksDBFiles.h"
#include "descriptors.h"
#include "drafts.h"
#include "encrypted_files.h"
#include "small_files.h"

#include <rocksdb/cache.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/options.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/table.h>

#include <unistd.h>

#include <cerrno>
#include <cstring>

using namespace rocksdb;

namespace {

/// A status has the error number only as text, at its end.
IOStatus translated(IOStatus status) {
  if (status.ok() || status.getState() == nullptr) return status;
  const Slice text(status.getState());
  for (int code : {EDQUOT, EMFILE, ENFILE}) {
    if (!text.ends_with(std::strerror(code))) continue;
    IOStatus full = IOStatus::NoSpace(text);
    full.SetRetryable(true);
    return full;
  }
  return status;
}

/// Lets the event loops and the log go before a thread that compacts. It keeps a quarter of a busy core: with the priority that
/// RocksDB offers it would get next to none, and files would pile up.
void lowerPriority() {
  // On Linux this concerns the calling thread alone.
  [[maybe_unused]] thread_local const int once = nice(5);
}

class File final : public FSWritableFileOwnerWrapper {
 public:
  File(std::unique_ptr<FSWritableFile> file, std::string path)
      : FSWritableFileOwnerWrapper(std::move(file)), path(std::move(path)) {}

  IOStatus Append(const Slice &data, const IOOptions &options, IODebugContext *debug) override {
    if (GetIOPriority() == Env::IO_LOW && !apus::isMergingSmallFiles()) {
      lowerPriority();
      apus::yieldToDrafts();
    }
    return translated(target()->Append(data, options, debug));
  }
  IOStatus Append(const Slice &data, const IOOptions &options, const DataVerificationInfo &,
                  IODebugContext *debug) override {
    return Append(data, options, debug);
  }
  // Network file systems report the quota late.
  IOStatus Sync(const IOOptions &options, IODebugContext *debug) override {
    return apus::isInDraft(path) ? IOStatus::OK() : translated(target()->Sync(options, debug));
  }
  IOStatus Fsync(const IOOptions &options, IODebugContext *debug) override {
    return apus::isInDraft(path) ? IOStatus::OK() : translated(target()->Fsync(options, debug));
  }
  IOStatus Close(const IOOptions &options, IODebugContext *debug) override {
    return translated(target()->Close(options, debug));
  }

 private:
  const std::string path;
};

class Folder final : public FSDirectoryWrapper {
 public:
  Folder(std::unique_ptr<FSDirectory> directory, std::string path)
      : FSDirectoryWrapper(std::move(directory)), path(std::move(path)) {}

  IOStatus FsyncWithDirOptions(const IOOptions &options, IODebugContext *debug, const DirFsyncOptions &reason) override {
    return apus::isInDraft(path) ? IOStatus::OK() : FSDirectoryWrapper::FsyncWithDirOptions(options, debug, reason);
  }

 private:
  const std::string path;
};

class Files final : public FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char *Name() const override { return "ApusFiles"; }

  IOStatus NewWritableFile(const std::string &path, const FileOptions &options, std::unique_ptr<FSWritableFile> *file,
                           IODebugContext *debug) override {
    IOStatus status = target()->NewWritableFile(path, options, file, debug);
    if (status.ok()) *file = std::make_unique<File>(std::move(*file), path);
    return translated(status);
  }
  IOStatus NewDirectory(const std::string &path, const IOOptions &options, std::unique_ptr<FSDirectory> *directory,
                        IODebugContext *debug) override {
    IOStatus status = target()->NewDirectory(path, options, directory, debug);
    if (status.ok()) *directory = std::make_unique<Folder>(std::move(*directory), path);
    return translated(status);
  }
  // A flush opens the file that it has written.
  IOStatus NewRandomAccessFile(const std::string &path, const FileOptions &options,
                               std::unique_ptr<FSRandomAccessFile> *file, IODebugContext *debug) override {
    return translated(target()->NewRandomAccessFile(path, options, file, debug));
  }
  IOStatus RenameFile(const std::string &from, const std::string &to, const IOOptions &options,
                      IODebugContext *debug) override {
    return translated(target()->RenameFile(from, to, options, debug));
  }
};

/// RocksDB's own logger aborts the process when it writes again after a failed write. Errors reach the node as statuses.
class NoLog final : public Logger {
 public:
  NoLog() : Logger(InfoLogLevel::HEADER_LEVEL) {}
  using Logger::Logv;
  void Logv(const char *, va_list) override {}
};

/// With a reader and a cache of its own, so that every block comes from the disk.
Status verify(Env *environment, const char *path, bool isDirect) {
  BlockBasedTableOptions table;
  // `VerifyChecksum` leaves out the partitions of the filter. A reader that has a policy and a cache checks them as it opens the file.
  table.filter_policy.reset(NewBloomFilterPolicy(10));
  table.block_cache = NewLRUCache(64 << 10, 0);
  Options options;
  options.env = environment;
  options.table_factory.reset(NewBlockBasedTableFactory(table));
  options.use_direct_reads = isDirect;
  SstFileReader reader(options);
  const Status opened = reader.Open(path);
  if (!opened.ok()) return opened;
  ReadOptions reading;
  reading.readahead_size = 256 << 10;
  return reader.VerifyChecksum(reading);
}

}  // namespace

Env *apus::makeEnvironment(std::shared_ptr<FileSystem> files) {
  return NewCompositeEnv(std::make_shared<Files>(withFewDescriptors(files))).release();
}

void apus_rocksdb_options_use_files(rocksdb_options_t *options, apus_store_files *files) {
  // The C interface's options are a structure with these as its only member.
  auto *native = reinterpret_cast<Options *>(options);
  native->env = apus::environmentOf(files);
  native->info_log = std::make_shared<NoLog>();
}

void apus_rocksdb_verify_file(rocksdb_options_t *options, const char *path, char **error) {
  Env *environment = reinterpret_cast<Options *>(options)->env;
  Status status = verify(environment, path, true);
  // Some file systems refuse direct reads.
  if (status.IsIOError()) status = verify(environment, path, false);
  if (!status.ok()) *error = strdup(status.ToString().c_str());
}
