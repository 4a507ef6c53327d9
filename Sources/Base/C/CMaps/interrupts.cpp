// GEOS has one flag for interrupts in the whole process, which would end the work of any statement. So its callback throws on the
// thread that has to stop, and the C interface of GEOS reports that as an error.
#include <stdexcept>

#include "CMaps.h"

extern "C" [[gnu::weak]] int MallocExtension_GetNumericProperty(const char *property, size_t *value);

namespace {
thread_local bool (*current_stops)(void *) = nullptr;
thread_local void *current_state = nullptr;

void check() {
  if (current_stops != nullptr && current_stops(current_state)) throw std::runtime_error("interrupted");
}
}  // namespace

void apus_geos_stop_when(bool (*stops)(void *), void *state) {
  [[maybe_unused]] static const auto earlier = GEOS_interruptRegisterCallback(check);
  current_stops = stops;
  current_state = state;
}

size_t apus_allocated_bytes() {
  size_t bytes = 0;
  if (MallocExtension_GetNumericProperty != nullptr)
    MallocExtension_GetNumericProperty("generic.current_allocated_bytes", &bytes);
  return bytes;
}
