// The page of the module `VectorIndex` derives these formulas.
#include "dispatch.h"

#include <math.h>
#include <string.h>
#ifdef __x86_64__
#include <immintrin.h>
#endif

/// Stored. Half as many bytes as elements follow: the low four bits are of the first half of the elements.
struct __attribute__((packed)) code_head {
  uint16_t list;
  /// What one level stands for.
  float step;
  /// What the entry adds to the score of every query.
  float constant;
  /// The distance between the residual and what the levels say.
  float error;
};

/// Sent. A signed byte for each element follows, and then a `list_terms` for each list.
struct probe_head {
  uint32_t width;
  /// What a product of 1 with the levels takes from the score, in steps.
  float weight;
  /// The product with levels that stand for zero.
  float middle;
};

struct list_terms {
  float base;
  /// What an error of 1 may take from the score.
  float spread;
};

/// The best step for 16 levels of a normal distribution, in standard deviations (Max, 1960).
static const double step_of_deviation = 0.3352;
static const double middle_level = 7.5;
/// A residual is about so many times longer than its error.
static const double length_per_error = 10;

size_t vectors_code_size(size_t width) { return sizeof(struct code_head) + width / 2; }

size_t vectors_probe_size(size_t width, size_t list_count) {
  return sizeof(struct probe_head) + width + list_count * sizeof(struct list_terms);
}

void vectors_encode(const double *residual, const double *center, size_t width, uint16_t list, uint8_t *code) {
  double square = vectors_dot(residual, residual, width);
  double factor = square > 0 ? 1 / (step_of_deviation * sqrt(square / (double)width)) : 0;
  double along = 0, level_square = 0, with_center = 0;
  uint8_t *levels = code + sizeof(struct code_head);
  for (size_t place = 0; place < width; place++) {
    double exact = residual[place] * factor + 8;
    int level = exact < 0 ? 0 : exact > 15 ? 15 : (int)exact;
    double value = level - middle_level;
    along += value * residual[place];
    level_square += value * value;
    if (center) with_center += value * center[place];
    if (place < width / 2) {
      levels[place] = (uint8_t)level;
    } else {
      levels[place - width / 2] |= (uint8_t)(level << 4);
    }
  }
  // With this step the error stands at a right angle to the residual, so near points are estimated without bias.
  double step = along > 0 ? square / along : 0;
  struct code_head head = {
      .list = list,
      .step = (float)step,
      .constant = center ? (float)(square + 2 * step * with_center) : 0,
      .error = (float)sqrt(fabs(step * step * level_square - square)),
  };
  memcpy(code, &head, sizeof head);
}

double vectors_residual_square(const uint8_t *code, size_t width) {
  struct code_head head;
  memcpy(&head, code, sizeof head);
  double level_square = 0;
  for (size_t place = 0; place < width / 2; place++) {
    uint8_t pair = code[sizeof head + place];
    double low = (pair & 15) - middle_level, high = (pair >> 4) - middle_level;
    level_square += low * low + high * high;
  }
  return level_square * head.step * head.step - (double)head.error * head.error;
}

void vectors_prepare(const double *query, struct vectors_points centers, const double *scores, double query_unit,
                     double confidence, bool is_product, uint8_t *probe) {
  size_t width = centers.width;
  double greatest = 0, sum = 0, lost = 0;
  for (size_t place = 0; place < width; place++) greatest = fabs(query[place]) > greatest ? fabs(query[place]) : greatest;
  double unit = greatest / 127, factor = unit > 0 ? 1 / unit : 0;
  for (size_t place = 0; place < width; place++) {
    int value = (int)(query[place] * factor + 128.5) - 128;
    probe[sizeof(struct probe_head) + place] = (uint8_t)value;
    sum += value;
    lost += (query[place] - value * unit) * (query[place] - value * unit);
  }
  double times = is_product ? 1 : 2, square = vectors_dot(query, query, width);
  struct probe_head head = {(uint32_t)width, (float)(times * unit), (float)(middle_level * sum)};
  memcpy(probe, &head, sizeof head);
  double deviations = times * confidence / sqrt((double)width);
  for (size_t list = 0; list < centers.count; list++) {
    double reach = (is_product ? square : fabs(scores[list])) + length_per_error * length_per_error * lost;
    // The scores come from a narrow query.
    double slack = times * query_unit * sqrt(centers.squares[list]);
    struct list_terms terms = {(float)(scores[list] - slack), (float)(deviations * sqrt(reach))};
    memcpy(probe + sizeof head + width + list * sizeof terms, &terms, sizeof terms);
  }
}

#ifdef __x86_64__
/// The column cache has the next codes there.
enum { bytes_ahead = 1536 };

__attribute__((target("avx2"))) static int32_t product_by_avx2(const uint8_t *levels, const int8_t *query, size_t half) {
  __m256i sums = _mm256_setzero_si256();
  const __m256i mask = _mm256_set1_epi8(15);
  for (size_t place = 0; place < half; place += 32) {
    __builtin_prefetch(levels + place + bytes_ahead);
    __m256i both = _mm256_loadu_si256((const __m256i *)(levels + place));
    __m256i low = _mm256_maddubs_epi16(_mm256_and_si256(both, mask), _mm256_loadu_si256((const __m256i *)(query + place)));
    __m256i high = _mm256_maddubs_epi16(_mm256_and_si256(_mm256_srli_epi16(both, 4), mask),
                                        _mm256_loadu_si256((const __m256i *)(query + half + place)));
    sums = _mm256_add_epi32(sums, _mm256_madd_epi16(_mm256_add_epi16(low, high), _mm256_set1_epi16(1)));
  }
  __m128i four = _mm_add_epi32(_mm256_castsi256_si128(sums), _mm256_extracti128_si256(sums, 1));
  __m128i two = _mm_add_epi32(four, _mm_unpackhi_epi64(four, four));
  return _mm_cvtsi128_si32(two) + _mm_extract_epi32(two, 1);
}
#endif

static int32_t product_of(const uint8_t *levels, const int8_t *query, size_t half) {
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx2")) return product_by_avx2(levels, query, half);
#endif
  int32_t sum = 0;
  for (size_t place = 0; place < half; place++) {
    sum += (levels[place] & 15) * query[place] + (levels[place] >> 4) * query[half + place];
  }
  return sum;
}

double vectors_bound(const uint8_t *code, size_t code_size, const uint8_t *probe, size_t probe_size) {
  struct code_head own;
  struct probe_head head;
  struct list_terms terms;
  if (code_size < sizeof own || probe_size < sizeof head) return -INFINITY;
  memcpy(&own, code, sizeof own);
  memcpy(&head, probe, sizeof head);
  if (head.width % 64 != 0 || head.width > 1 << 16 || code_size != vectors_code_size(head.width) ||
      probe_size < vectors_probe_size(head.width, own.list + 1U)) {
    return -INFINITY;
  }
  memcpy(&terms, probe + vectors_probe_size(head.width, own.list), sizeof terms);
  double product = product_of(code + sizeof own, (const int8_t *)probe + sizeof head, head.width / 2);
  double bound =
      (double)terms.base + own.constant - (product - head.middle) * head.weight * own.step - (double)own.error * terms.spread;
  return isfinite(bound) ? bound : -INFINITY;
}
