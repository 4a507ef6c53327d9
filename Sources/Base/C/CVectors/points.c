#include "dispatch.h"

#include <math.h>
#ifdef __x86_64__
#include <immintrin.h>
#endif

enum { lanes = 16, rotation_rounds = 3, points_at_once = 4 };

/// The length of a narrow point before rounding, which adds at most 127.
static const double narrow_length = 32000;

CLONED double dot(const double *a, const double *b, size_t width) {
  double sums[lanes] = {0};
  for (size_t place = 0; place < width; place += lanes) {
    for (size_t lane = 0; lane < lanes; lane++) sums[lane] += a[place + lane] * b[place + lane];
  }
  double total = 0;
  for (size_t lane = 0; lane < lanes; lane++) total += sums[lane];
  return total;
}

double vectors_dot(const double *a, const double *b, size_t width) { return dot(a, b, width); }

void vectors_combine(double *point, double factor, const double *other, double other_factor, size_t width) {
  for (size_t place = 0; place < width; place++) point[place] = point[place] * factor + other[place] * other_factor;
}

// MARK: - Rotation

INLINE void butterflies(double *restrict front, double *restrict back, size_t count, double factor) {
  for (size_t place = 0; place < count; place++) {
    double a = front[place];
    double b = back[place];
    front[place] = (a + b) * factor;
    back[place] = (a - b) * factor;
  }
}

/// The Walsh-Hadamard transform, of a power of two from 64 up.
INLINE void hadamard(double *block, size_t size) {
  for (size_t start = 0; start < size; start += 8) {
    for (size_t part = 0; part < 8; part += 2) butterflies(block + start + part, block + start + part + 1, 1, 1);
    for (size_t part = 0; part < 8; part += 4) butterflies(block + start + part, block + start + part + 2, 2, 1);
    butterflies(block + start, block + start + 4, 4, 1 / sqrt((double)size));
  }
  for (size_t half = 8; half < size; half *= 2) {
    for (size_t start = 0; start < size; start += 2 * half) butterflies(block + start, block + start + half, half, 1);
  }
}

/// Each round flips signs, mixes the largest power of two at one end, and then the two halves.
CLONED void rotate(double *point, size_t width) {
  size_t size = 64;
  while (2 * size <= width) size *= 2;
  for (uint32_t round = 0; round < rotation_rounds; round++) {
    for (uint32_t place = 0; place < width; place++) {
      uint32_t hash = (place + 1 + (round << 20)) * 0x9e3779b1U;
      hash = (hash ^ hash >> 15) * 0x85ebca6bU;
      hash = (hash ^ hash >> 13) * 0xc2b2ae35U;
      point[place] = hash >> 31 ? -point[place] : point[place];
    }
    hadamard(round % 2 ? point + width - size : point, size);
    if (size < width) butterflies(point, point + width / 2, width / 2, M_SQRT1_2);
  }
}

void vectors_rotate(double *point, size_t width) { rotate(point, width); }

// MARK: - Narrow points

CLONED double narrow_point(const double *point, size_t width, int16_t *narrow) {
  double unit = sqrt(dot(point, point, width)) / narrow_length;
  double factor = unit > 0 ? 1 / unit : 0;
  for (size_t place = 0; place < width; place++) {
    narrow[place] = (int16_t)((int32_t)(point[place] * factor + 32768.5) - 32768);
  }
  return unit;
}

double vectors_narrow(const double *point, size_t width, int16_t *narrow) { return narrow_point(point, width, narrow); }

void vectors_add_narrow(double *sum, const int16_t *narrow, double unit, size_t width) {
  for (size_t place = 0; place < width; place++) sum[place] += narrow[place] * unit;
}

#ifdef __x86_64__
__attribute__((target("avx2"))) static void products_by_avx2(const int16_t *one, const int16_t *const *others, size_t width,
                                                             int32_t *sums) {
  __m256i own[points_at_once] = {0};
  for (size_t place = 0; place < width; place += 16) {
    __m256i part = _mm256_loadu_si256((const __m256i *)(one + place));
    for (size_t other = 0; other < points_at_once; other++) {
      __builtin_prefetch(others[other] + place + points_at_once * width);
      __m256i pairs = _mm256_madd_epi16(part, _mm256_loadu_si256((const __m256i *)(others[other] + place)));
      own[other] = _mm256_add_epi32(own[other], pairs);
    }
  }
  __m256i all = _mm256_hadd_epi32(_mm256_hadd_epi32(own[0], own[1]), _mm256_hadd_epi32(own[2], own[3]));
  _mm_storeu_si128((__m128i *)sums, _mm_add_epi32(_mm256_castsi256_si128(all), _mm256_extracti128_si256(all, 1)));
}
#endif

/// The products of one point with four others, so that each load serves several.
INLINE void products(const int16_t *one, const int16_t *const *others, size_t width, int32_t *sums) {
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx2")) {
    products_by_avx2(one, others, width, sums);
    return;
  }
#endif
  for (size_t other = 0; other < points_at_once; other++) {
    int32_t sum = 0;
    for (size_t place = 0; place < width; place++) sum += one[place] * others[other][place];
    sums[other] = sum;
  }
}

/// The last point stands in for those that are missing. Returns how many are not.
INLINE size_t group_at(struct vectors_points points, size_t first, const int16_t *group[points_at_once]) {
  size_t count = points.count - first < points_at_once ? points.count - first : points_at_once;
  for (size_t place = 0; place < points_at_once; place++) {
    group[place] = points.elements + (first + (place < count ? place : count - 1)) * points.width;
  }
  return count;
}

CLONED void score(struct vectors_points points, const int16_t *narrow, double factor, double square_factor, double *scores) {
  for (size_t first = 0; first < points.count; first += points_at_once) {
    const int16_t *group[points_at_once];
    int32_t sums[points_at_once];
    size_t count = group_at(points, first, group);
    products(narrow, group, points.width, sums);
    for (size_t place = first; place < first + count; place++) {
      scores[place] = square_factor * points.squares[place] + factor * points.units[place] * sums[place - first];
    }
  }
}

void vectors_scores(struct vectors_points points, const int16_t *narrow, double factor, double square_factor, double *scores) {
  score(points, narrow, factor, square_factor, scores);
}

CLONED void assign(struct vectors_points points, struct vectors_points centers, uint16_t *lists) {
  for (size_t first = 0; first < points.count; first += points_at_once) {
    const int16_t *group[points_at_once];
    double best[points_at_once] = {INFINITY, INFINITY, INFINITY, INFINITY};
    size_t count = group_at(points, first, group);
    for (size_t list = 0; list < centers.count; list++) {
      int32_t sums[points_at_once];
      products(centers.elements + list * centers.width, group, points.width, sums);
      for (size_t place = 0; place < count; place++) {
        double distance = centers.squares[list] - 2 * points.units[first + place] * centers.units[list] * sums[place];
        if (distance >= best[place]) continue;
        best[place] = distance;
        lists[first + place] = (uint16_t)list;
      }
    }
  }
}

void vectors_assign(struct vectors_points points, struct vectors_points centers, uint16_t *lists) {
  assign(points, centers, lists);
}
