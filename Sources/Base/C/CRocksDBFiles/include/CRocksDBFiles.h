#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/// Encrypted files with their keys. Where a function says so, null stands for plain files.
struct apus_store_files;
struct rocksdb_iterator_t;
struct rocksdb_options_t;
struct rocksdb_readoptions_t;
struct rocksdb_t;

/// As `rocksdb_open`, but the timed waits of threads that it starts may end two seconds late. Start the background threads before.
struct rocksdb_t *apus_rocksdb_open(const struct rocksdb_options_t *options, const char *directory, char **error);

/// Has each new table file record the hybrid time of its newest version.
void apus_rocksdb_options_record_times(struct rocksdb_options_t *options);

/// Has an iterator leave out the table files that have recorded a time at or before this one.
void apus_rocksdb_readoptions_skip_files_through(struct rocksdb_readoptions_t *options, unsigned long long time);

/// Has a database with these options treat a full quota and a lack of file descriptors as it treats a full disk, and write no log
/// file of its own. With null its files are plain.
void apus_rocksdb_options_use_files(struct rocksdb_options_t *options, struct apus_store_files *files);

/// Between these two calls, databases with those options sync nothing in the directory. Their compactions pause for a moment.
void apus_rocksdb_begin_draft(const char *directory);
void apus_rocksdb_end_draft(const char *directory);

/// Syncs the directory and what is in it, all at the same time. Returns 0, or the error number.
int apus_rocksdb_sync_draft(const char *directory);

/// Has compactions give large relations files of their own.
void apus_rocksdb_options_cut_at_relations(struct rocksdb_options_t *options);

/// The sequence number of the newest write.
uint64_t apus_rocksdb_last_sequence(struct rocksdb_t *database);

/// Merges flushed files into one where they are too small to be worth a rewrite of the level below. Blocks. All writes up to the
/// sequence number have to be flushed.
void apus_rocksdb_merge_small_files(struct rocksdb_t *database, uint64_t flushed_sequence);

/// Has memtables keep their entries in the list of `skip_list.h`. It takes one writer at a time, and compares keys bytewise.
void apus_rocksdb_options_use_own_memtable(struct rocksdb_options_t *options);

/// Reads a table file past RocksDB's and the kernel's caches, and checks all its blocks. Reports as RocksDB's C interface does.
void apus_rocksdb_verify_file(struct rocksdb_options_t *options, const char *path, char **error);

/// Has an iterator show the database as it is now. It stands nowhere afterwards. Returns 0 where that has failed.
int apus_rocksdb_iter_refresh(struct rocksdb_iterator_t *iterator);

/// Without keys at first. It is never freed: background threads use it until the process ends.
struct apus_store_files *apus_store_files_create(void);

/// Replaces all keys; each secret has 32 bytes. New files get the key `current`, or none where that is 0.
void apus_store_files_set_keys(struct apus_store_files *files, const uint64_t *ids, const unsigned char *secrets, size_t count,
                               uint64_t current);

/// Whether a store's file of this name may have keys or values, and so is encrypted.
bool apus_store_files_hold_rows(const char *path);

/// These four see the content as RocksDB does, and take null. `append` makes the file where it is missing, and syncs it.
uint64_t apus_store_files_size(struct apus_store_files *files, const char *path, char **error);
size_t apus_store_files_read(struct apus_store_files *files, const char *path, uint64_t offset, void *bytes, size_t count,
                             char **error);
void apus_store_files_append(struct apus_store_files *files, const char *path, const void *bytes, size_t count, char **error);
void apus_store_files_remove(struct apus_store_files *files, const char *path, char **error);

/// A file as it is on the disk.
struct apus_store_file {
  uint64_t device, inode, modified_nanoseconds, content_bytes;
  /// 0 for a plain file, and for a damaged header.
  uint64_t key;
  bool is_damaged;
};
struct apus_store_file apus_store_files_inspect(const char *path, char **error);

/// Makes `path` a hard link of a synced copy with the same content, atomically. Open readers go on with the copy.
/// Returns false where the file is gone, has changed since it was inspected, or is being written.
bool apus_store_files_replace(struct apus_store_files *files, const char *path, struct apus_store_file expected,
                              const char *copy, char **error);

/// Grows whenever a file that lacks the current key may have got a new path. A walk of the directories may miss such a file.
uint64_t apus_store_files_move_count(struct apus_store_files *files);

#ifdef __cplusplus
}
#endif
