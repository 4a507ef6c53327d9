#ifndef APUS_LUA_NUMBER_BITS_H
#define APUS_LUA_NUMBER_BITS_H

#include <stddef.h>
#include <stdint.h>

typedef union {
  float number;
  uint32_t bits;
} float_bits;

typedef union {
  double number;
  uint64_t bits;
} double_bits;

// The integer of `size` bytes with these bits, in two's complement.
__attribute__((unused)) static inline double signed_number(uint64_t bits, size_t size) {
  if (size > 0 && size < 8 && bits >> ((8 * size) - 1) != 0) bits |= UINT64_MAX << (8 * size);
  return (double)(int64_t)bits;
}

#endif
