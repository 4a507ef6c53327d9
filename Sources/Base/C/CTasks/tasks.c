// Two changes to how Swift's runtime runs tasks. They use only entry points that compiled Swift code calls, too.

#include "CTasks.h"

#define SWIFT_CALL __attribute__((swiftcall))
#define SWIFT_ASYNC_CALL __attribute__((swiftasynccall))
#define ASYNC_CONTEXT __attribute__((swift_async_context))

/// A serial executor. Both fields are null for code that is isolated to no actor.
typedef struct {
  void *identity;
  void *implementation;
} Executor;

typedef SWIFT_ASYNC_CALL void Continuation(ASYNC_CONTEXT void *context);

SWIFT_CALL Executor swift_task_getCurrentExecutor(void);
SWIFT_CALL void *swift_task_alloc(size_t bytes);
SWIFT_CALL void swift_task_dealloc(void *memory);

// The linker's `--wrap=swift_task_switch` prescribes the two names.
SWIFT_ASYNC_CALL void switch_by_runtime(ASYNC_CONTEXT void *context, Continuation *resume, void *identity,
                                        void *implementation) __asm__("__real_swift_task_switch");
SWIFT_ASYNC_CALL void switch_executor(ASYNC_CONTEXT void *context, Continuation *resume, void *identity,
                                      void *implementation) __asm__("__wrap_swift_task_switch");

/// Compiled code calls this around most `await`s. A task that already runs on its actor's executor goes on. The runtime would
/// first lock the task, to look up which executor it prefers, although that matters only to code without an executor of its own.
SWIFT_ASYNC_CALL void switch_executor(ASYNC_CONTEXT void *context, Continuation *resume, void *identity, void *implementation) {
  if (identity != NULL && identity == swift_task_getCurrentExecutor().identity) return resume(context);
  return switch_by_runtime(context, resume, identity, implementation);
}

void apus_reserve_task_frames(size_t bytes) { swift_task_dealloc(swift_task_alloc(bytes)); }
