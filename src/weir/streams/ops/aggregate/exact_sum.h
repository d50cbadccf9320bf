// Exact sums that do not depend on the order of their terms. Retracting a value undoes it exactly, and neither a restart nor
// different epoch boundaries change any digit.
//
// Format: the classes are trivially copyable, and are stored unchanged in table rows.
#pragma once

#include <cstdint>
#include <optional>

#include "weir/columnar/numeric.h"

namespace weir::streams {

// A sum of decimals in 256 bits, at the largest scale seen. It is computed modulo 2^256, so retractions undo an overflow.
class DecimalSum {
 public:
  void add(const columnar::Numeric& value, int64_t weight);
  void merge(DecimalSum other);
  // Returns nullopt if the sum has more digits than a numeric.
  std::optional<columnar::Numeric> value() const { return value(scale_); }
  // The sum at `scale`, provided that no remaining value has a larger scale.
  std::optional<columnar::Numeric> value(int64_t scale) const;

 private:
  void multiply(uint64_t factor);
  uint64_t divide(uint64_t factor);  // returns the remainder; the sum must not be negative
  void scale_to(int64_t scale);

  uint64_t words_[4] = {};  // two's complement, low word first
  int64_t scale_ = 0;
};
static_assert(sizeof(DecimalSum) == 40, "stored format");

// A sum of decimals with retractions. Its scale is the largest scale of the remaining values.
class RetractableDecimalSum {
 public:
  void add(const columnar::Numeric& value, int64_t weight) {
    sum_.add(value, weight);
    count_by_scale_[value.scale] += weight;
  }
  void merge(const RetractableDecimalSum& other);
  std::optional<columnar::Numeric> value() const;

 private:
  DecimalSum sum_;
  int64_t count_by_scale_[columnar::kNumericScaleMax + 1] = {};  // the number of values of each scale
};
static_assert(sizeof(RetractableDecimalSum) == 352, "stored format");

// A sum of doubles in fixed point: one bit for every bit position of a double, and 64 more for carries.
class FloatSum {
 public:
  void add(double value, int64_t weight);
  void merge(const FloatSum& other);
  // The sum, rounded once to the nearest double. Returns nullopt on overflow.
  std::optional<double> value() const;

 private:
  static constexpr int kWords = 34;

  uint64_t words_[kWords] = {};  // two's complement; bit 0 is 2^-1074, the smallest double
  int64_t infinities_[2] = {};   // the counts of positive and negative infinities
  int64_t nans_ = 0;
};
static_assert(sizeof(FloatSum) == 296, "stored format");

}  // namespace weir::streams
