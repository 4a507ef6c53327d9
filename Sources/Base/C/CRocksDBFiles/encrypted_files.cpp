#include "encrypted_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

using namespace rocksdb;

namespace apus {
namespace {

IOStatus failure(const std::string &path, int code = errno) {
  const char *reason = std::strerror(code);
  // NOLINTBEGIN(clang-analyzer-cplusplus.NewDeleteLeaks): the status owns its message.
  if (code == ENOENT) return IOStatus::PathNotFound(path, reason);
  return code == ENOSPC ? IOStatus::NoSpace(path, reason) : IOStatus::IOError(path, reason);
}
// NOLINTEND(clang-analyzer-cplusplus.NewDeleteLeaks)

IOStatus cipherFailure() { return IOStatus::IOError("OpenSSL cannot compute the cipher of a file"); }

IOStatus decrypt(const FileCipher &cipher, uint64_t offset, Slice *result, char *scratch) {
  if (!cipher.apply(offset, result->data(), scratch, result->size())) return cipherFailure();
  *result = Slice(scratch, result->size());
  return IOStatus::OK();
}

/// Reads an encrypted file from behind its header.
class SequentialReader final : public FSSequentialFile {
 public:
  SequentialReader(std::unique_ptr<FSSequentialFile> file, const FileCipher &cipher) : file(std::move(file)), cipher(cipher) {}

  IOStatus Read(size_t count, const IOOptions &options, Slice *result, char *scratch, IODebugContext *debug) override {
    IOStatus status = file->Read(count, options, result, scratch, debug);
    if (status.ok()) status = decrypt(cipher, offset, result, scratch);
    offset += result->size();
    return status;
  }
  IOStatus Skip(uint64_t count) override {
    offset += count;
    return file->Skip(count);
  }

 private:
  const std::unique_ptr<FSSequentialFile> file;
  const FileCipher cipher;
  uint64_t offset = 0;
};

}  // namespace

/// An open file; a plain one has no cipher.
struct EncryptedFiles::Source {
  std::unique_ptr<FSRandomAccessFile> file;
  std::optional<FileCipher> cipher;
  Inode inode;

  [[nodiscard]] uint64_t start() const { return cipher ? FileHeader::byteCount : 0; }
};

/// RocksDB keeps table files open for long. When one is replaced its reader moves to the copy, so that the old file's space is
/// freed.
class EncryptedFiles::Reader final : public FSRandomAccessFile {
 public:
  Reader(EncryptedFiles &files, const FileOptions &options, std::shared_ptr<const Source> source)
      : files(files), fileOptions(options), source(std::move(source)) {
    const std::lock_guard lock(files.handles);
    files.readers.insert(this);
  }
  ~Reader() override {
    const std::lock_guard lock(files.handles);
    files.readers.erase(this);
  }

  /// Where the copy does not open, the old file serves on.
  void follow(const Inode &replaced, const std::string &path) {
    std::shared_ptr<const Source> next;
    if (current()->inode == replaced && files.openSource(path, fileOptions, &next).ok()) std::atomic_store(&source, next);
  }

  IOStatus Read(uint64_t offset, size_t count, const IOOptions &options, Slice *result, char *scratch,
                IODebugContext *debug) const override {
    const auto from = current();
    const auto &cipher = from->cipher;
    IOStatus status = from->file->Read(from->start() + offset, count, options, result, scratch, debug);
    return status.ok() && cipher ? decrypt(*cipher, offset, result, scratch) : status;
  }
  IOStatus Prefetch(uint64_t offset, size_t count, const IOOptions &options, IODebugContext *debug) override {
    const auto from = current();
    return from->file->Prefetch(from->start() + offset, count, options, debug);
  }
  void Hint(AccessPattern pattern) override { current()->file->Hint(pattern); }
  bool use_direct_io() const override { return fileOptions.use_direct_reads; }
  size_t GetRequiredBufferAlignment() const override { return current()->file->GetRequiredBufferAlignment(); }

 private:
  [[nodiscard]] std::shared_ptr<const Source> current() const { return std::atomic_load(&source); }

  EncryptedFiles &files;
  const FileOptions fileOptions;
  std::shared_ptr<const Source> source;
};

/// Appends to an encrypted file. Its sync finishes the file, which may be replaced from then on: RocksDB keeps the manifest open,
/// but with our options it begins a new one for each change.
class EncryptedFiles::Writer final : public FSWritableFileOwnerWrapper {
 public:
  Writer(EncryptedFiles &files, std::unique_ptr<FSWritableFile> file, const FileCipher &cipher, const apus_store_file &found)
      : FSWritableFileOwnerWrapper(std::move(file)), files(files), cipher(cipher), size(found.content_bytes) {
    const std::lock_guard lock(files.handles);
    entry = files.unfinished.emplace(found.device, found.inode);
  }
  ~Writer() override { finish(); }

  IOStatus Append(const Slice &data, const IOOptions &options, IODebugContext *debug) override {
    if (!entry) return writesInPlace();
    // After a failure it is not known where the file ends.
    if (!failed.ok()) return failed;
    const std::unique_ptr<char[]> encrypted(new char[data.size()]);
    if (!cipher.apply(size, data.data(), encrypted.get(), data.size())) return cipherFailure();
    failed = target()->Append(Slice(encrypted.get(), data.size()), options, debug);
    if (failed.ok()) size += data.size();
    return failed;
  }
  IOStatus Append(const Slice &data, const IOOptions &options, const DataVerificationInfo &, IODebugContext *debug) override {
    return Append(data, options, debug);
  }
  IOStatus PositionedAppend(const Slice &, uint64_t, const IOOptions &, IODebugContext *) override { return writesInPlace(); }
  IOStatus PositionedAppend(const Slice &, uint64_t, const IOOptions &, const DataVerificationInfo &, IODebugContext *) override {
    return writesInPlace();
  }
  IOStatus Truncate(uint64_t, const IOOptions &, IODebugContext *) override { return writesInPlace(); }
  uint64_t GetFileSize(const IOOptions &, IODebugContext *) override { return size; }
  IOStatus RangeSync(uint64_t offset, uint64_t count, const IOOptions &options, IODebugContext *debug) override {
    return target()->RangeSync(FileHeader::byteCount + offset, count, options, debug);
  }
  IOStatus Sync(const IOOptions &options, IODebugContext *debug) override {
    finish();
    return target()->Sync(options, debug);
  }
  IOStatus Fsync(const IOOptions &options, IODebugContext *debug) override {
    finish();
    return target()->Fsync(options, debug);
  }

 private:
  void finish() {
    const std::lock_guard lock(files.handles);
    if (entry) files.unfinished.erase(*entry);
    entry.reset();
  }

  EncryptedFiles &files;
  const FileCipher cipher;
  uint64_t size;
  IOStatus failed;
  std::optional<std::multiset<Inode>::iterator> entry;
};

bool holdsRows(const std::string &path) {
  const size_t start = path.rfind('/') + 1;
  const Slice name(path.data() + start, path.size() - start);
  // Earlier releases had RocksDB write its info log.
  return name.ends_with(".sst") || name == "incoming" || name.starts_with("MANIFEST-") || name.starts_with("LOG") ||
         name.starts_with("backlog-");
}

void EncryptedFiles::setKeys(std::map<uint64_t, Secret> all, uint64_t current) {
  const std::unique_lock lock(names);
  keys = std::move(all);
  currentKey = current;
}

IOStatus EncryptedFiles::inspect(const std::string &path, bool isDirect, apus_store_file *file, FileHeader *header) {
  const int descriptor = open(path.c_str(), O_RDONLY | O_CLOEXEC | (isDirect ? O_DIRECT : 0));
  if (descriptor < 0) return failure(path);
  alignas(FileHeader::byteCount) unsigned char page[FileHeader::byteCount];
  struct stat status {};
  ssize_t count = -1;
  if (fstat(descriptor, &status) == 0) count = TEMP_FAILURE_RETRY(pread(descriptor, page, sizeof page, 0));
  const int code = errno;
  close(descriptor);
  if (count < 0) return failure(path, code);
  // A crash may leave a part of a header. Such a file has no content, and passes as a plain one.
  const bool isWhole = count == sizeof page && status.st_size >= count;
  *header = FileHeader();
  if (isWhole) std::memcpy(header->bytes.data(), page, header->bytes.size());
  *file = {};
  file->device = status.st_dev;
  file->inode = status.st_ino;
  file->modified_nanoseconds = uint64_t{1'000'000'000} * status.st_mtim.tv_sec + status.st_mtim.tv_nsec;
  file->content_bytes = status.st_size - (header->hasMagic() ? FileHeader::byteCount : 0);
  file->is_damaged = header->hasMagic() && !header->isIntact();
  if (header->hasMagic() && !file->is_damaged) file->key = header->key();
  return IOStatus::OK();
}

IOStatus EncryptedFiles::findCipher(const std::string &path, bool isDirect, apus_store_file *file,
                                    std::optional<FileCipher> *cipher) const {
  FileHeader header;
  IOStatus status = inspect(path, isDirect, file, &header);
  if (!status.ok() || !header.hasMagic()) return status;
  if (file->is_damaged) return IOStatus::Corruption(path, "the header of the encrypted file is damaged");
  const auto key = keys.find(file->key);
  if (key == keys.end()) return IOStatus::IOError(path, "the key ring does not have the file's key");
  *cipher = FileCipher::derive(key->second, header);
  return *cipher ? status : cipherFailure();
}

IOStatus EncryptedFiles::openSource(const std::string &path, const FileOptions &options,
                                    std::shared_ptr<const Source> *source) const {
  auto opened = std::make_shared<Source>();
  apus_store_file file{};
  IOStatus status = target()->NewRandomAccessFile(path, options, &opened->file, nullptr);
  if (status.ok()) status = findCipher(path, options.use_direct_reads, &file, &opened->cipher);
  opened->inode = {file.device, file.inode};
  *source = std::move(opened);
  return status;
}

IOStatus EncryptedFiles::encrypt(const std::string &path, std::unique_ptr<FSWritableFile> *file) {
  struct stat found {};
  IOStatus status = stat(path.c_str(), &found) == 0 ? IOStatus::OK() : failure(path);
  if (status.ok() && found.st_size == 0 && currentKey != 0) {
    std::string page(FileHeader::byteCount, 0);
    const auto header = FileHeader::make(currentKey);
    if (header) std::memcpy(page.data(), header->bytes.data(), header->bytes.size());
    status = header ? (*file)->Append(page, IOOptions(), nullptr) : cipherFailure();
  }
  apus_store_file facts{};
  std::optional<FileCipher> cipher;
  if (status.ok()) status = findCipher(path, false, &facts, &cipher);
  if (status.ok() && !cipher && currentKey != 0) status = IOStatus::IOError(path, "a plain file takes no more bytes");
  if (!status.ok()) {
    file->reset();
  } else if (cipher) {
    *file = std::make_unique<Writer>(*this, std::move(*file), *cipher, facts);
  }
  return status;
}

IOStatus EncryptedFiles::NewSequentialFile(const std::string &path, const FileOptions &options,
                                           std::unique_ptr<FSSequentialFile> *file, Debug *debug) {
  const std::shared_lock lock(names);
  IOStatus status = target()->NewSequentialFile(path, options, file, debug);
  apus_store_file facts{};
  std::optional<FileCipher> cipher;
  if (status.ok() && holdsRows(path)) status = findCipher(path, false, &facts, &cipher);
  if (!status.ok() || !cipher) return status;
  status = (*file)->Skip(FileHeader::byteCount);
  *file = std::make_unique<SequentialReader>(std::move(*file), *cipher);
  return status;
}

IOStatus EncryptedFiles::NewRandomAccessFile(const std::string &path, const FileOptions &options,
                                             std::unique_ptr<FSRandomAccessFile> *file, Debug *debug) {
  if (!holdsRows(path)) return target()->NewRandomAccessFile(path, options, file, debug);
  const std::shared_lock lock(names);
  std::shared_ptr<const Source> source;
  IOStatus status = openSource(path, options, &source);
  if (status.ok()) *file = std::make_unique<Reader>(*this, options, std::move(source));
  return status;
}

IOStatus EncryptedFiles::NewWritableFile(const std::string &path, const FileOptions &options,
                                         std::unique_ptr<FSWritableFile> *file, Debug *debug) {
  const std::shared_lock lock(names);
  IOStatus status = target()->NewWritableFile(path, options, file, debug);
  return status.ok() && holdsRows(path) ? encrypt(path, file) : status;
}

IOStatus EncryptedFiles::ReopenWritableFile(const std::string &path, const FileOptions &options,
                                            std::unique_ptr<FSWritableFile> *file, Debug *debug) {
  const std::shared_lock lock(names);
  IOStatus status = target()->ReopenWritableFile(path, options, file, debug);
  return status.ok() && holdsRows(path) ? encrypt(path, file) : status;
}

IOStatus EncryptedFiles::GetFileSize(const std::string &path, const IOOptions &options, uint64_t *size, Debug *debug) {
  if (!holdsRows(path)) return target()->GetFileSize(path, options, size, debug);
  apus_store_file file{};
  FileHeader header;
  IOStatus status = inspect(path, false, &file, &header);
  *size = file.content_bytes;
  return status;
}

IOStatus EncryptedFiles::LinkFile(const std::string &from, const std::string &to, const IOOptions &options, Debug *debug) {
  const std::shared_lock lock(names);
  apus_store_file file{};
  FileHeader header;
  if (!inspect(from, false, &file, &header).ok() || file.key != currentKey) moves++;
  return target()->LinkFile(from, to, options, debug);
}

IOStatus EncryptedFiles::RenameFile(const std::string &from, const std::string &to, const IOOptions &options, Debug *debug) {
  const std::shared_lock lock(names);
  struct stat status {};
  if (holdsRows(from) || stat(from.c_str(), &status) != 0 || S_ISDIR(status.st_mode)) moves++;
  return target()->RenameFile(from, to, options, debug);
}

IOStatus EncryptedFiles::DeleteFile(const std::string &path, const IOOptions &options, Debug *debug) {
  // Otherwise `replace` could bring the name back.
  const std::shared_lock lock(names);
  return target()->DeleteFile(path, options, debug);
}

uint64_t EncryptedFiles::moveCount() {
  const std::unique_lock lock(names);
  return moves;
}

IOStatus EncryptedFiles::replace(const std::string &path, const apus_store_file &expected, const std::string &copy,
                                 bool *isReplaced) {
  // Closed after the locks are released: freeing the blocks of a large file takes long.
  std::unique_ptr<FSRandomAccessFile> old;
  const std::unique_lock lock(names);
  const std::lock_guard handlesLock(handles);
  const Inode inode(expected.device, expected.inode);
  if (unfinished.count(inode) > 0) return IOStatus::OK();
  apus_store_file file{};
  FileHeader header;
  IOStatus status = target()->NewRandomAccessFile(path, FileOptions(), &old, nullptr);
  if (status.ok()) status = inspect(path, false, &file, &header);
  if (!status.ok()) return status.IsPathNotFound() ? IOStatus::OK() : status;
  if (Inode(file.device, file.inode) != inode || file.content_bytes != expected.content_bytes ||
      file.modified_nanoseconds != expected.modified_nanoseconds || file.key != expected.key) {
    return status;
  }
  // The copy keeps its name for the file's other links.
  const std::string second = copy + ".link";
  unlink(second.c_str());
  if (link(copy.c_str(), second.c_str()) != 0 || rename(second.c_str(), path.c_str()) != 0) return failure(path);
  for (Reader *reader : readers) reader->follow(inode, path);
  *isReplaced = true;
  return status;
}

}  // namespace apus
