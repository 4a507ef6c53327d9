// The C interface to the files of stores, for what a node does with them beside RocksDB.

#include <algorithm>
#include <cstring>

#include "CRocksDBFiles.h"
#include "encrypted_files.h"

using namespace rocksdb;

struct apus_store_files {
  std::shared_ptr<apus::EncryptedFiles> encrypted = std::make_shared<apus::EncryptedFiles>();
  Env *environment = apus::makeEnvironment(encrypted);
};

namespace {

FileSystem &filesOf(apus_store_files *files) { return *apus::environmentOf(files)->GetFileSystem(); }

void report(const IOStatus &status, char **error) {
  if (!status.ok()) *error = strdup(status.ToString().c_str());
}

}  // namespace

Env *apus::environmentOf(apus_store_files *files) {
  static Env *const plain = makeEnvironment(FileSystem::Default());
  return files == nullptr ? plain : files->environment;
}

apus_store_files *apus_store_files_create(void) { return new apus_store_files; }

void apus_store_files_set_keys(apus_store_files *files, const uint64_t *ids, const unsigned char *secrets, size_t count,
                               uint64_t current) {
  std::map<uint64_t, apus::Secret> keys;
  for (size_t place = 0; place < count; place++) {
    apus::Secret &secret = keys[ids[place]];
    std::copy_n(secrets + place * secret.size(), secret.size(), secret.begin());
  }
  files->encrypted->setKeys(std::move(keys), current);
}

bool apus_store_files_hold_rows(const char *path) { return apus::holdsRows(path); }

uint64_t apus_store_files_size(apus_store_files *files, const char *path, char **error) {
  uint64_t size = 0;
  report(filesOf(files).GetFileSize(path, IOOptions(), &size, nullptr), error);
  return size;
}

size_t apus_store_files_read(apus_store_files *files, const char *path, uint64_t offset, void *bytes, size_t count,
                             char **error) {
  std::unique_ptr<FSRandomAccessFile> file;
  Slice result;
  IOStatus status = filesOf(files).NewRandomAccessFile(path, FileOptions(), &file, nullptr);
  if (status.ok()) status = file->Read(offset, count, IOOptions(), &result, static_cast<char *>(bytes), nullptr);
  report(status, error);
  return result.size();
}

void apus_store_files_append(apus_store_files *files, const char *path, const void *bytes, size_t count, char **error) {
  std::unique_ptr<FSWritableFile> file;
  IOStatus status = filesOf(files).ReopenWritableFile(path, FileOptions(), &file, nullptr);
  if (status.ok()) status = file->Append(Slice(static_cast<const char *>(bytes), count), IOOptions(), nullptr);
  if (status.ok()) status = file->Sync(IOOptions(), nullptr);
  if (status.ok()) status = file->Close(IOOptions(), nullptr);
  report(status, error);
}

void apus_store_files_remove(apus_store_files *files, const char *path, char **error) {
  report(filesOf(files).DeleteFile(path, IOOptions(), nullptr), error);
}

apus_store_file apus_store_files_inspect(const char *path, char **error) {
  apus_store_file file{};
  apus::FileHeader header;
  report(apus::EncryptedFiles::inspect(path, false, &file, &header), error);
  return file;
}

bool apus_store_files_replace(apus_store_files *files, const char *path, apus_store_file expected, const char *copy,
                              char **error) {
  bool isReplaced = false;
  report(files->encrypted->replace(path, expected, copy, &isReplaced), error);
  return isReplaced;
}

uint64_t apus_store_files_move_count(apus_store_files *files) { return files->encrypted->moveCount(); }
