#ifndef APUS_DESCRIPTORS_H
#define APUS_DESCRIPTORS_H

#include <rocksdb/file_system.h>

namespace apus {

/// Files of which an idle database holds no descriptor, except for table files. Those of all databases together take at most a
/// sixth of the process's limit.
std::shared_ptr<rocksdb::FileSystem> withFewDescriptors(const std::shared_ptr<rocksdb::FileSystem> &files);

}  // namespace apus

#endif
