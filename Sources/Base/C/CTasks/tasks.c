#include "CTasks.h"

// Entry points of Swift's runtime, which compiled Swift code calls, too.
__attribute__((swiftcall)) void *swift_task_alloc(size_t bytes);
__attribute__((swiftcall)) void swift_task_dealloc(void *memory);

void apus_reserve_task_frames(size_t bytes) { swift_task_dealloc(swift_task_alloc(bytes)); }
