#include "CRocksDBFiles.h"

#include <rocksdb/iterator.h>

// The C interface's structure begins with a pointer to the iterator.
int apus_rocksdb_iter_refresh(rocksdb_iterator_t *iterator) {
  return (*reinterpret_cast<ROCKSDB_NAMESPACE::Iterator **>(iterator))->Refresh().ok();
}
