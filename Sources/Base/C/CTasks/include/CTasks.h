#ifndef APUS_CTASKS_H
#define APUS_CTASKS_H

#include <stddef.h>

/// Gives the calling task one block of memory for the frames of its asynchronous calls. Swift's runtime would allocate a block
/// for each kilobyte of them. The task keeps the block until it ends.
void apus_reserve_task_frames(size_t bytes);

#endif
