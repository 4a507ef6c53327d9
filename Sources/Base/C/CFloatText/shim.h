// Floating-point text as the C library reads and writes it. Swift can call no variadic function, and has `long double` only on
// x86.
#include <errno.h>
#include <math.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

#define SHIM __attribute__((unused)) static inline

SHIM int apus_write_double(double value, char *text, size_t size) { return snprintf(text, size, "%.17g", value); }

SHIM bool apus_read_long_double(const char *text, long double *value) {
  char *end = NULL;
  errno = 0;
  *value = strtold(text, &end);
  return end != text && *end == 0 && !isnan(*value) && !(errno == ERANGE && (isinf(*value) || *value == 0));
}

SHIM bool apus_is_long_double(const char *text) {
  long double value = 0;
  return apus_read_long_double(text, &value);
}

// Returns the length of the sum's text, which has 17 decimals, or -1 where the sum is not finite.
SHIM int apus_add_long_doubles(const char *first, const char *second, char *sum, size_t size) {
  long double a = 0;
  long double b = 0;
  if (!apus_read_long_double(first, &a) || !apus_read_long_double(second, &b) || !isfinite(a + b)) return -1;
  int length = snprintf(sum, size, "%.17Lf", a + b);
  return length < (int)size ? length : -1;
}
