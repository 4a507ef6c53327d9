#pragma once

#include <string>

namespace apus {

/// Whether a file or directory belongs to a draft (`apus_rocksdb_begin_draft`).
bool isInDraft(const std::string &path);

/// Sleeps while compactions have to leave the disk to a draft.
void yieldToDrafts();

}  // namespace apus
