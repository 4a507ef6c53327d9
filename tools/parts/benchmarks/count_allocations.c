// Preloaded into a program that uses tcmalloc, this counts its allocations in the first eight bytes of the file that
// ALLOCATION_COUNTER names. In any other program it does nothing.
#include <fcntl.h>
#include <gperftools/malloc_hook_c.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#pragma weak MallocHook_AddNewHook

static atomic_ullong *counter;

static void count(const void *memory, size_t size) {
  (void)memory;
  (void)size;
  atomic_fetch_add_explicit(counter, 1, memory_order_relaxed);
}

__attribute__((constructor)) static void begin(void) {
  const char *path = getenv("ALLOCATION_COUNTER");
  if (!MallocHook_AddNewHook || !path) return;
  int file = open(path, O_RDWR);
  counter = mmap(NULL, sizeof *counter, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (counter == MAP_FAILED) abort();
  close(file);
  MallocHook_AddNewHook(count);
}
