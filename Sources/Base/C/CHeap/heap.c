// This file defines `malloc` and its kin for the whole process, in front of tcmalloc's.
//
// It samples about one allocation in each 512 KiB, and every large one. A sample begins at a page, so `free` passes on nearly all
// other pointers after one test.
#include <gperftools/tcmalloc.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "CHeap.h"

// An entry point of Swift's runtime. This file uses only the task's address, which is safe inside an allocation.
__attribute__((swiftcall)) void *swift_task_getCurrent(void);

#define THREAD_LOCAL static _Thread_local __attribute__((tls_model("initial-exec")))
#define RARE static __attribute__((noinline, cold))

enum {
  page_bits = 12,
  page_bytes = 1 << page_bits,
  sample_bytes = 512 << 10,
  uncounted_bytes = 1 << 20,
  // Two levels of this many bits map the pages of 48-bit addresses.
  level_bits = 18,
  task_bits = 15,
  task_probes = 8,
};

struct apus_heap_account {
  size_t bytes;
  size_t peak;
  // The samples that point here, and one while the account is open.
  size_t references;
  // Samples of an earlier generation are written off.
  uint32_t generation;
  atomic_bool is_stopped;
};

typedef struct {
  apus_heap_account *account;
  uint32_t kibibytes;
  uint32_t generation;
} sample;

// It guards the fields of the accounts, and the changes of the total.
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t exceeded = PTHREAD_COND_INITIALIZER;
static atomic_bool was_opened;
static atomic_size_t total;
static atomic_size_t total_max = SIZE_MAX;

// Accounts

static size_t counted(size_t bytes) { return bytes > uncounted_bytes ? bytes - uncounted_bytes : 0; }

static void set_bytes(apus_heap_account *account, size_t bytes) {
  total += counted(bytes) - counted(account->bytes);
  account->bytes = bytes;
  if (bytes > account->peak) account->peak = bytes;
  if (total > total_max) pthread_cond_broadcast(&exceeded);
}

static void release(apus_heap_account *account, uint32_t generation, size_t bytes) {
  pthread_mutex_lock(&lock);
  if (generation == account->generation) set_bytes(account, account->bytes - bytes);
  bool is_last = --account->references == 0;
  pthread_mutex_unlock(&lock);
  if (is_last) tc_free(account);
}

apus_heap_account *apus_heap_open(void) {
  apus_heap_account *account = tc_calloc(1, sizeof *account);
  if (account == NULL) abort();
  account->references = 1;
  was_opened = true;
  return account;
}

void apus_heap_write_off(apus_heap_account *account) {
  pthread_mutex_lock(&lock);
  set_bytes(account, 0);
  account->generation++;
  pthread_mutex_unlock(&lock);
}

void apus_heap_retain(apus_heap_account *account) {
  pthread_mutex_lock(&lock);
  account->references++;
  pthread_mutex_unlock(&lock);
}

void apus_heap_release(apus_heap_account *account) { release(account, 0, 0); }

void apus_heap_close(apus_heap_account *account) {
  apus_heap_write_off(account);
  apus_heap_release(account);
}

size_t apus_heap_bytes(apus_heap_account *account) {
  pthread_mutex_lock(&lock);
  size_t bytes = counted(account->bytes);
  pthread_mutex_unlock(&lock);
  return bytes;
}

size_t apus_heap_peak(apus_heap_account *account) {
  pthread_mutex_lock(&lock);
  size_t bytes = counted(account->peak);
  pthread_mutex_unlock(&lock);
  return bytes;
}

size_t apus_heap_total(void) { return total; }

void apus_heap_await_excess(size_t limit) {
  pthread_mutex_lock(&lock);
  total_max = limit;
  while (total <= limit) pthread_cond_wait(&exceeded, &lock);
  pthread_mutex_unlock(&lock);
}

void apus_heap_set_stopped(apus_heap_account *account, bool is_stopped) { account->is_stopped = is_stopped; }

bool apus_heap_must_stop(void) {
  if (total <= total_max) return false;
  apus_heap_account *account = apus_heap_current();
  return account != NULL && account->is_stopped;
}

// The paying account

static apus_heap_account exempt;
THREAD_LOCAL apus_heap_account *thread_account;

// Only a task itself reads and writes the account of its place.
static struct {
  _Atomic(void *) task;
  apus_heap_account *account;
} tasks[(1 << task_bits) + task_probes];

static int first_place(void *task) { return (int)((uintptr_t)task * 0x9e3779b97f4a7c15U >> (64 - task_bits)); }

apus_heap_account *apus_heap_charge_thread(apus_heap_account *account) {
  apus_heap_account *before = thread_account;
  thread_account = account;
  return before;
}

apus_heap_account *apus_heap_exempt_thread(void) { return apus_heap_charge_thread(&exempt); }

int apus_heap_charge_task(apus_heap_account *account) {
  void *task = swift_task_getCurrent();
  int first = first_place(task);
  for (int place = first; place < first + task_probes; place++) {
    void *none = NULL;
    if (!atomic_compare_exchange_strong(&tasks[place].task, &none, task)) continue;
    tasks[place].account = account;
    return place;
  }
  return -1;
}

void apus_heap_release_task(int place) {
  if (place >= 0) atomic_store_explicit(&tasks[place].task, NULL, memory_order_release);
}

apus_heap_account *apus_heap_current(void) {
  if (thread_account != NULL) return thread_account == &exempt ? NULL : thread_account;
  // The first allocations of a process come before Swift's runtime is ready.
  void *task = was_opened ? swift_task_getCurrent() : NULL;
  if (task == NULL) return NULL;
  int first = first_place(task);
  for (int place = first; place < first + task_probes; place++)
    if (atomic_load_explicit(&tasks[place].task, memory_order_relaxed) == task) return tasks[place].account;
  return NULL;
}

// Samples

static _Atomic(sample *) leaves[1 << level_bits];

static bool begins_page(const void *memory) { return (uintptr_t)memory % page_bytes == 0; }

static sample *sample_of(const void *memory, bool makes_leaf) {
  uintptr_t page = (uintptr_t)memory >> page_bits;
  if (page >> (2 * level_bits) != 0) return NULL;
  _Atomic(sample *) *root = &leaves[page >> level_bits];
  if (*root == NULL && makes_leaf) {
    size_t bytes = sizeof(sample) << level_bits;
    sample *none = NULL;
    sample *leaf = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (leaf != MAP_FAILED && !atomic_compare_exchange_strong(root, &none, leaf)) munmap(leaf, bytes);
  }
  return *root == NULL ? NULL : *root + page % (1 << level_bits);
}

static void forget(const void *memory) {
  sample *found = sample_of(memory, false);
  if (found == NULL || found->account == NULL) return;
  release(found->account, found->generation, (size_t)found->kibibytes << 10);
  found->account = NULL;
}

static void *record(void *memory, size_t weight, apus_heap_account *account) {
  sample *place = memory == NULL ? NULL : sample_of(memory, true);
  if (place == NULL) return memory;
  // A library may have given the last sample at this address to `operator delete`.
  forget(memory);
  uint32_t kibibytes = (uint32_t)(weight >> 10);
  pthread_mutex_lock(&lock);
  *place = (sample){account, kibibytes, account->generation};
  account->references++;
  set_bytes(account, account->bytes + ((size_t)kibibytes << 10));
  pthread_mutex_unlock(&lock);
  return memory;
}

THREAD_LOCAL size_t bytes_until_sample;
THREAD_LOCAL uint64_t chance;

static bool is_sample(size_t bytes) {
  return __builtin_expect(__builtin_sub_overflow(bytes_until_sample, bytes, &bytes_until_sample), false);
}

// Sets the distance to the next sample, and returns how many bytes this one stands for. With a fixed distance, a loop could
// have only its short-lived allocations sampled.
static size_t weigh(size_t bytes) {
  if (bytes >= sample_bytes / 2 + sample_bytes) {
    bytes_until_sample += bytes;
    return bytes;
  }
  size_t weight = 0;
  for (; (ptrdiff_t)bytes_until_sample < 0; weight += sample_bytes) {
    chance = chance * 6364136223846793005U + 1442695040888963407U;
    bytes_until_sample += sample_bytes / 2 + (chance >> 33) % sample_bytes;
  }
  return weight;
}

RARE void *sampled_malloc(size_t bytes) {
  size_t weight = weigh(bytes);
  apus_heap_account *account = apus_heap_current();
  return account == NULL ? tc_malloc(bytes) : record(tc_memalign(page_bytes, bytes), weight, account);
}

// Moves an allocation to a page where it has to be a sample.
RARE void *sampled(void *memory, size_t bytes) {
  size_t weight = weigh(bytes);
  apus_heap_account *account = apus_heap_current();
  if (account == NULL || memory == NULL) return memory;
  if (begins_page(memory)) return record(memory, weight, account);
  void *moved = tc_memalign(page_bytes, bytes);
  if (moved == NULL) return memory;
  memcpy(moved, memory, bytes);
  tc_free(memory);
  return record(moved, weight, account);
}

RARE void free_page(void *memory) {
  forget(memory);
  tc_free(memory);
}

// The C library's interface

void *malloc(size_t bytes) { return is_sample(bytes) ? sampled_malloc(bytes) : tc_malloc(bytes); }

void free(void *memory) {
  if (begins_page(memory))
    free_page(memory);
  else
    tc_free(memory);
}

void *calloc(size_t count, size_t size) {
  void *memory = tc_calloc(count, size);
  return memory != NULL && is_sample(count * size) ? sampled(memory, count * size) : memory;
}

void *realloc(void *before, size_t bytes) {
  if (begins_page(before)) forget(before);
  void *memory = tc_realloc(before, bytes);
  return is_sample(bytes) ? sampled(memory, bytes) : memory;
}

int posix_memalign(void **memory, size_t alignment, size_t bytes) {
  int failure = tc_posix_memalign(memory, alignment, bytes);
  if (failure == 0 && is_sample(bytes)) *memory = sampled(*memory, bytes);
  return failure;
}
