#include <rocksdb/c.h>

// What the C interface lacks.
#include "../CRocksDBFiles/include/CRocksDBFiles.h"
