#pragma once

#ifdef __cplusplus
extern "C" {
#endif

struct rocksdb_options_t;

/// Has a database with these options treat a full quota and a lack of file descriptors as it treats a full disk, and write no log
/// file of its own.
void apus_rocksdb_options_survive_shortages(struct rocksdb_options_t *options);

#ifdef __cplusplus
}
#endif
