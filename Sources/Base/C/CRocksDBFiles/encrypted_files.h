#ifndef APUS_ENCRYPTED_FILES_H
#define APUS_ENCRYPTED_FILES_H

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <atomic>
#include <map>
#include <mutex>
#include <set>
#include <shared_mutex>

#include "CRocksDBFiles.h"
#include "file_cipher.h"

namespace apus {

/// Whether a file in a tablet's directory may have keys or values. The others stay plain.
bool holdsRows(const std::string &path);

/// An environment for databases whose files go through `files`. It is never freed: background threads use it until the process
/// ends.
rocksdb::Env *makeEnvironment(std::shared_ptr<rocksdb::FileSystem> files);
/// Null stands for plain files.
rocksdb::Env *environmentOf(apus_store_files *files);

/// Encrypts new files under the current key, and reads plain files and those of any key that it has. RocksDB sees only content.
///
/// RocksDB's own `NewEncryptedFS` appends a second header to an ingested file, and aborts the process at a torn one.
class EncryptedFiles final : public rocksdb::FileSystemWrapper {
 public:
  using IOStatus = rocksdb::IOStatus;
  using IOOptions = rocksdb::IOOptions;
  using FileOptions = rocksdb::FileOptions;
  using Debug = rocksdb::IODebugContext;

  EncryptedFiles() : FileSystemWrapper(FileSystem::Default()) {}
  const char *Name() const override { return "ApusEncryptedFiles"; }

  /// When this returns, each file of an earlier key has its header on the disk. With `current` 0, new files are plain.
  void setKeys(std::map<uint64_t, Secret> all, uint64_t current);
  /// See `apus_store_files_inspect`.
  static IOStatus inspect(const std::string &path, bool isDirect, apus_store_file *file, FileHeader *header);
  /// See `apus_store_files_replace`.
  IOStatus replace(const std::string &path, const apus_store_file &expected, const std::string &copy, bool *isReplaced);
  /// See `apus_store_files_move_count`.
  uint64_t moveCount();

  IOStatus NewSequentialFile(const std::string &path, const FileOptions &options,
                             std::unique_ptr<rocksdb::FSSequentialFile> *file, Debug *debug) override;
  IOStatus NewRandomAccessFile(const std::string &path, const FileOptions &options,
                               std::unique_ptr<rocksdb::FSRandomAccessFile> *file, Debug *debug) override;
  IOStatus NewWritableFile(const std::string &path, const FileOptions &options, std::unique_ptr<rocksdb::FSWritableFile> *file,
                           Debug *debug) override;
  IOStatus ReopenWritableFile(const std::string &path, const FileOptions &options, std::unique_ptr<rocksdb::FSWritableFile> *file,
                              Debug *debug) override;
  IOStatus GetFileSize(const std::string &path, const IOOptions &options, uint64_t *size, Debug *debug) override;
  IOStatus LinkFile(const std::string &from, const std::string &to, const IOOptions &options, Debug *debug) override;
  IOStatus RenameFile(const std::string &from, const std::string &to, const IOOptions &options, Debug *debug) override;
  IOStatus DeleteFile(const std::string &path, const IOOptions &options, Debug *debug) override;

  // These would use a keystream twice. An ingestion then keeps its sequence number in the manifest alone.
  IOStatus NewRandomRWFile(const std::string &, const FileOptions &, std::unique_ptr<rocksdb::FSRandomRWFile> *,
                           Debug *) override {
    return writesInPlace();
  }
  IOStatus ReuseWritableFile(const std::string &, const std::string &, const FileOptions &,
                             std::unique_ptr<rocksdb::FSWritableFile> *, Debug *) override {
    return writesInPlace();
  }
  IOStatus Truncate(const std::string &, size_t, const IOOptions &, Debug *) override { return writesInPlace(); }

 private:
  class Reader;
  class Writer;
  struct Source;
  /// Device and inode.
  using Inode = std::pair<uint64_t, uint64_t>;

  static IOStatus writesInPlace() { return IOStatus::NotSupported("an encrypted file is written once"); }

  // The callers of these three hold `names`.
  IOStatus findCipher(const std::string &path, bool isDirect, apus_store_file *file, std::optional<FileCipher> *cipher) const;
  IOStatus openSource(const std::string &path, const FileOptions &options, std::shared_ptr<const Source> *source) const;
  IOStatus encrypt(const std::string &path, std::unique_ptr<rocksdb::FSWritableFile> *file);

  /// Shared while a file is opened or a name changes; exclusive while a file is replaced or the keys change.
  std::shared_mutex names;
  std::map<uint64_t, Secret> keys;
  uint64_t currentKey = 0;
  std::atomic<uint64_t> moves = 0;

  /// Guards the two sets. It is taken after `names`.
  std::mutex handles;
  std::set<Reader *> readers;
  /// The files that a writer has not finished.
  std::multiset<Inode> unfinished;
};

}  // namespace apus

#endif
