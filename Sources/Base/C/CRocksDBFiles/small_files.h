#ifndef APUS_SMALL_FILES_H
#define APUS_SMALL_FILES_H

namespace apus {

/// Whether the calling thread is merging small files. It is a thread that flushes, and must not be slowed as those that compact
/// are.
bool isMergingSmallFiles();

}  // namespace apus

#endif
