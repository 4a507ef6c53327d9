// The loops over the elements of vectors. Each is compiled for several instruction sets, of which the loader chooses one.
//
// All processors give the same bits: sums of floats have a fixed order, no product is fused with a sum, and sums of integers are
// exact. A delete finds its index entry only because of that.
#ifndef APUS_CVECTORS_H
#define APUS_CVECTORS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// MARK: - Values, as `FloatVector` holds them

float vectors_squared_distance(const uint8_t *a, const uint8_t *b, size_t count, bool is_half);
float vectors_taxicab_distance(const uint8_t *a, const uint8_t *b, size_t count, bool is_half);
float vectors_product(const uint8_t *a, const uint8_t *b, size_t count, bool is_half);
void vectors_unpack(const uint8_t *held, size_t count, bool is_half, double *elements);

// MARK: - Points of an index. Their width is a multiple of 64.

double vectors_dot(const double *a, const double *b, size_t width);

/// point = point * factor + other * other_factor
void vectors_combine(double *point, double factor, const double *other, double other_factor, size_t width);

/// Turns a point by a fixed rotation, which spreads its length evenly over the elements.
void vectors_rotate(double *point, size_t width);

/// Rounds a point to integers, so small that no product of two such points overflows.
/// Returns what 1 stands for.
double vectors_narrow(const double *point, size_t width, int16_t *narrow);

/// sum += narrow * unit
void vectors_add_narrow(double *sum, const int16_t *narrow, double unit, size_t width);

/// Narrow points, end to end, with the unit and the squared length of each.
struct vectors_points {
  const int16_t *elements;
  const double *units;
  const double *squares;
  size_t count;
  size_t width;
};

/// For each of the points p: square_factor * |p|^2 + factor * (narrow . p)
void vectors_scores(struct vectors_points points, const int16_t *narrow, double factor, double square_factor, double *scores);

/// For each of the points the number of the nearest center; of equally near ones the first.
void vectors_assign(struct vectors_points points, struct vectors_points centers, uint16_t *lists);

// MARK: - Codes: four bits for each element of the difference between a point and the center of its list

size_t vectors_code_size(size_t width);

/// `center` is NULL where the code is for inner products, and not for distances.
void vectors_encode(const double *residual, const double *center, size_t width, uint16_t list, uint8_t *code);

/// The squared length of the residual that a code was made of.
double vectors_residual_square(const uint8_t *code, size_t width);

size_t vectors_probe_size(size_t width, size_t list_count);

/// Prepares a query for `vectors_bound`. `scores` has what the query and each center add to the scores of that list's entries.
/// A bound lies `confidence` standard deviations below its estimate.
void vectors_prepare(const double *query, struct vectors_points centers, const double *scores, double query_unit,
                     double confidence, bool is_product, uint8_t *probe);

/// What the squared distance, or the negative inner product, is at least, with rare exceptions.
/// Minus infinity where nothing can be said, also for bytes that are no code or no probe.
double vectors_bound(const uint8_t *code, size_t code_size, const uint8_t *probe, size_t probe_size);

#endif
