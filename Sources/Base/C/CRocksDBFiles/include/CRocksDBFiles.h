#pragma once

#ifdef __cplusplus
extern "C" {
#endif

struct rocksdb_iterator_t;
struct rocksdb_options_t;
struct rocksdb_readoptions_t;

/// Has each new table file record the hybrid time of its newest version.
void apus_rocksdb_options_record_times(struct rocksdb_options_t *options);

/// Has an iterator leave out the table files that have recorded a time at or before this one.
void apus_rocksdb_readoptions_skip_files_through(struct rocksdb_readoptions_t *options, unsigned long long time);

/// Has a database with these options treat a full quota and a lack of file descriptors as it treats a full disk, and write no log
/// file of its own.
void apus_rocksdb_options_survive_shortages(struct rocksdb_options_t *options);

/// Between these two calls, databases with those options sync nothing in the directory. Their compactions pause for a moment.
void apus_rocksdb_begin_draft(const char *directory);
void apus_rocksdb_end_draft(const char *directory);

/// Syncs the directory and what is in it, all at the same time. Returns 0, or the error number.
int apus_rocksdb_sync_draft(const char *directory);

/// Has compactions give large relations files of their own.
void apus_rocksdb_options_cut_at_relations(struct rocksdb_options_t *options);

/// Has memtables keep their entries in the list of `skip_list.h`. It takes one writer at a time, and compares keys bytewise.
void apus_rocksdb_options_use_own_memtable(struct rocksdb_options_t *options);

/// Reads a table file past RocksDB's and the kernel's caches, and checks all its blocks. Reports as RocksDB's C interface does.
void apus_rocksdb_verify_file(const char *path, char **error);

/// Has an iterator show the database as it is now. It stands nowhere afterwards. Returns 0 where that has failed.
int apus_rocksdb_iter_refresh(struct rocksdb_iterator_t *iterator);

#ifdef __cplusplus
}
#endif
