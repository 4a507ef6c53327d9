// RocksDB's timer has a task for each database every 10 s, and no option turns that off. With 5,000 stores its thread would wake
// 500 times a second. An opening starts that thread, which inherits the opener's timer slack: the kernel may wake it that much
// later, and it then runs all tasks that are due. These only flush the info log, which our stores do not have.

#include "CRocksDBFiles.h"

#include <rocksdb/c.h>
#include <sys/prctl.h>

rocksdb_t *apus_rocksdb_open(const rocksdb_options_t *options, const char *directory, char **error) {
  const unsigned long slack_nanoseconds = 2000000000;
  const unsigned long default_slack = 0;
  prctl(PR_SET_TIMERSLACK, slack_nanoseconds);
  rocksdb_t *database = rocksdb_open(options, directory, error);
  prctl(PR_SET_TIMERSLACK, default_slack);
  return database;
}
