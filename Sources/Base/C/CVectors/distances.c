#include "dispatch.h"

#include <math.h>
#include <string.h>

enum { lanes = 16 };

enum term { squared_difference, absolute_difference, product };

INLINE float with_bits(uint32_t bits) {
  float value;
  memcpy(&value, &bits, sizeof value);
  return value;
}

INLINE float single_at(const uint8_t *held, size_t place) {
  uint32_t ordered;
  memcpy(&ordered, held + 4 * place, sizeof ordered);
  ordered = __builtin_bswap32(ordered);
  return with_bits(ordered ^ (~(uint32_t)((int32_t)ordered >> 31) | 0x80000000U));
}

INLINE float half_at(const uint8_t *held, size_t place) {
  uint16_t ordered;
  memcpy(&ordered, held + 2 * place, sizeof ordered);
  uint32_t bits = __builtin_bswap16(ordered);
  bits ^= bits & 0x8000 ? 0x8000 : 0xffff;
  uint32_t rest = bits & 0x7fff;
  float magnitude = rest < 0x400 ? (float)(int32_t)rest * 0x1p-24F : with_bits((rest << 13) + (112U << 23));
  return bits & 0x8000 ? -magnitude : magnitude;
}

INLINE float term_at(const uint8_t *a, const uint8_t *b, size_t place, bool is_half, enum term term) {
  float x = is_half ? half_at(a, place) : single_at(a, place);
  float y = is_half ? half_at(b, place) : single_at(b, place);
  return term == product ? x * y : term == absolute_difference ? fabsf(x - y) : (x - y) * (x - y);
}

INLINE float sum(const uint8_t *a, const uint8_t *b, size_t count, bool is_half, enum term term) {
  float sums[lanes] = {0};
  size_t place = 0;
  for (; place + lanes <= count; place += lanes) {
#pragma clang loop vectorize_width(lanes) unroll(disable)
    for (size_t lane = 0; lane < lanes; lane++) sums[lane] += term_at(a, b, place + lane, is_half, term);
  }
  float total = 0;
  for (size_t lane = 0; lane < lanes; lane++) total += sums[lane];
  for (; place < count; place++) total += term_at(a, b, place, is_half, term);
  return total;
}

CLONED float sum_of(const uint8_t *a, const uint8_t *b, size_t count, bool is_half, enum term term) {
  switch (term) {
    case squared_difference:
      return is_half ? sum(a, b, count, true, squared_difference) : sum(a, b, count, false, squared_difference);
    case absolute_difference:
      return is_half ? sum(a, b, count, true, absolute_difference) : sum(a, b, count, false, absolute_difference);
    case product:
      break;
  }
  return is_half ? sum(a, b, count, true, product) : sum(a, b, count, false, product);
}

float vectors_squared_distance(const uint8_t *a, const uint8_t *b, size_t count, bool is_half) {
  return sum_of(a, b, count, is_half, squared_difference);
}

float vectors_taxicab_distance(const uint8_t *a, const uint8_t *b, size_t count, bool is_half) {
  return sum_of(a, b, count, is_half, absolute_difference);
}

float vectors_product(const uint8_t *a, const uint8_t *b, size_t count, bool is_half) {
  return sum_of(a, b, count, is_half, product);
}

void vectors_unpack(const uint8_t *held, size_t count, bool is_half, double *elements) {
  for (size_t place = 0; place < count; place++) {
    elements[place] = is_half ? half_at(held, place) : single_at(held, place);
  }
}
