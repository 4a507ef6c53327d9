// GEOS and PROJ, and what Swift cannot do with them by itself.
#ifndef APUS_MAPS_H
#define APUS_MAPS_H
#define GEOS_USE_ONLY_R_API
#include <geodesic.h>
#include <geos_c.h>
#include <proj.h>
#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

// Until the next call on this thread, a long operation of GEOS on it fails once `stops(state)` holds. `stops` may be null.
void apus_geos_stop_when(bool (*stops)(void *), void *state);

// What the whole process holds of its allocator; 0 where that is not tcmalloc.
size_t apus_allocated_bytes(void);

// Starts this program with two arguments, and gives `socket` the other end of its standard input. It inherits nothing else. It is
// killed when that socket is shut down, or this process ends. Returns its id, or an errno below zero.
int apus_helper_start(const char *command, const char *argument, int *socket);

// The first call in such a helper. It limits the memory that the helper can write to. Returns false where the helper has to end.
bool apus_helper_confine(size_t bytes);

struct apus_helper_usage {
  // Resident, without the files that are mapped.
  size_t bytes;
  // Of processor time.
  long milliseconds;
};

// Zeros for a helper that has ended.
struct apus_helper_usage apus_helper_usage_of(int process);

#ifdef __cplusplus
}
#endif
#endif
