// Sums that are exact in any order: what comes and goes again leaves zero, and a restart or another cutting into epochs changes
// no digit.
//
// Plain memory: lies in the rows of tables as it is.
#pragma once

#include <cstdint>
#include <optional>

#include "weir/columnar/numeric.h"

namespace weir::streams {

// Of decimals: 256 bits, at the largest scale seen. Calculated modulo 2^256, so that a sum that was too large comes back.
class DecimalSum {
 public:
  void add(const columnar::Numeric& value, int64_t weight);
  // None when it has more digits than a numeric.
  std::optional<columnar::Numeric> value() const { return value(scale_); }
  // The same, when no value that is in it has a larger scale.
  std::optional<columnar::Numeric> value(int64_t scale) const;

 private:
  void multiply(uint64_t factor);
  void divide(uint64_t factor);  // of what is not negative
  void scale_to(int64_t scale);

  uint64_t words_[4] = {};  // two's complement, low word first
  int64_t scale_ = 0;
};

// Of decimals that may go again: its scale goes with them.
class ChangingDecimalSum {
 public:
  void add(const columnar::Numeric& value, int64_t weight) {
    sum_.add(value, weight);
    with_scale_[value.scale] += weight;
  }
  std::optional<columnar::Numeric> value() const;

 private:
  DecimalSum sum_;
  int64_t with_scale_[columnar::kNumericScaleMax + 1] = {};  // how many values
};

// Of doubles: every bit that a double can have, and 64 for the carries of a sum of many.
class FloatSum {
 public:
  void add(double value, int64_t weight);
  // Rounded once, to the nearest. None when no double is so large.
  std::optional<double> value() const;

 private:
  static constexpr int kWords = 34;

  uint64_t words_[kWords] = {};  // two's complement; bit 0 is 2^-1074, the smallest double
  int64_t infinities_[2] = {};   // +, -
  int64_t nans_ = 0;
};

}  // namespace weir::streams
