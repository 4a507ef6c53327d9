#ifndef APUS_CHEAP_H
#define APUS_CHEAP_H

#include <stdbool.h>
#include <stddef.h>

/// Has the bytes that were allocated for one client and are not freed yet. The page of `Runtime` explains how they are counted.
typedef struct apus_heap_account apus_heap_account;

apus_heap_account *_Nonnull apus_heap_open(void);
/// The account must not be used again.
void apus_heap_close(apus_heap_account *_Nonnull account);
/// Keeps an account usable beyond `apus_heap_close`, until `apus_heap_release`.
void apus_heap_retain(apus_heap_account *_Nonnull account);
void apus_heap_release(apus_heap_account *_Nonnull account);
/// What the account has allocated so far stops counting.
void apus_heap_write_off(apus_heap_account *_Nonnull account);
/// Without the first MiB.
size_t apus_heap_bytes(apus_heap_account *_Nonnull account);
/// The most that `apus_heap_bytes` has been.
size_t apus_heap_peak(apus_heap_account *_Nonnull account);
/// Of all accounts, each without its first MiB.
size_t apus_heap_total(void);

/// Charges what this thread allocates to the account, or else to the account of the running task.
/// Returns the argument of the call that ends this.
apus_heap_account *_Nullable apus_heap_charge_thread(apus_heap_account *_Nullable account);
/// The same for memory that no account pays for.
apus_heap_account *_Nullable apus_heap_exempt_thread(void);
/// Charges what the running task allocates to the account, on any thread. Returns the argument of `apus_heap_release_task`.
int apus_heap_charge_task(apus_heap_account *_Nonnull account);
void apus_heap_release_task(int place);
/// The account that pays for the caller's allocations.
apus_heap_account *_Nullable apus_heap_current(void);

/// Returns when the total is above the limit.
void apus_heap_await_excess(size_t limit);
void apus_heap_set_stopped(apus_heap_account *_Nonnull account, bool is_stopped);
/// Whether the total is above the limit, and the caller's account is stopped for that.
bool apus_heap_must_stop(void);

#endif
