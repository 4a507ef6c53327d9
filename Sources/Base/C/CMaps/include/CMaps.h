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

#ifdef __cplusplus
}
#endif
#endif
