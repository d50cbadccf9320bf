#include "weir/streams/ops/aggregate/exact_sum.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <iterator>
#include <limits>
#include <span>

namespace weir::streams {

using columnar::Numeric;

namespace {

using Wide = unsigned __int128;

// Adds `carry` to `words`, an integer in two's complement.
void add_carry(std::span<uint64_t> words, uint64_t carry) {
  for (size_t i = 0; carry != 0 && i < words.size(); ++i) {
    words[i] += carry;
    carry = words[i] < carry ? 1 : 0;
  }
}
void add_words(std::span<uint64_t> words, std::span<const uint64_t> more) {
  Wide carry = 0;
  for (size_t i = 0; i < words.size(); ++i) {
    carry += static_cast<Wide>(words[i]) + more[i];
    words[i] = static_cast<uint64_t>(carry);
    carry >>= 64;
  }
}
void negate(std::span<uint64_t> words) {
  for (uint64_t& word : words) word = ~word;
  add_carry(words, 1);
}
uint64_t magnitude(int64_t value) { return value < 0 ? 0 - static_cast<uint64_t>(value) : static_cast<uint64_t>(value); }

constexpr uint64_t kPowerOfTen19 = 10'000'000'000'000'000'000u;

}  // namespace

void DecimalSum::multiply(uint64_t factor) {
  Wide carry = 0;
  for (uint64_t& word : words_) {
    carry += static_cast<Wide>(word) * factor;
    word = static_cast<uint64_t>(carry);
    carry >>= 64;
  }
}

uint64_t DecimalSum::divide(uint64_t factor) {
  Wide rest = 0;
  for (size_t i = std::size(words_); i-- > 0;) {
    rest = rest << 64 | words_[i];
    words_[i] = static_cast<uint64_t>(rest / factor);
    rest %= factor;
  }
  return static_cast<uint64_t>(rest);
}

void DecimalSum::scale_to(int64_t scale) {
  for (; scale - scale_ >= 19; scale_ += 19) multiply(kPowerOfTen19);
  uint64_t factor = 1;
  for (; scale_ < scale; ++scale_) factor *= 10;
  if (factor != 1) multiply(factor);
}

void DecimalSum::add(const Numeric& value, int64_t weight) {
  DecimalSum more;
  more.words_[0] = value.low;
  more.words_[1] = static_cast<uint64_t>(value.high);
  more.words_[2] = more.words_[3] = value.high < 0 ? ~uint64_t{0} : 0;
  more.scale_ = value.scale;
  if (weight != 1) {
    more.multiply(magnitude(weight));
    if (weight < 0) negate(more.words_);
  }
  merge(more);
}

void DecimalSum::merge(DecimalSum other) {
  if (scale_ != other.scale_) {
    other.scale_to(scale_);
    scale_to(other.scale_);
  }
  add_words(words_, other.words_);
}

std::optional<Numeric> DecimalSum::value(int64_t scale) const {
  DecimalSum positive = *this;
  const bool is_negative = static_cast<int64_t>(words_[3]) < 0;
  if (is_negative) negate(positive.words_);
  for (int64_t more = scale_ - scale; more > 0; --more) positive.divide(10);
  const auto units = [&] { return static_cast<Wide>(positive.words_[1]) << 64 | positive.words_[0]; };
  constexpr Wide kUnitsEnd = static_cast<Wide>(kPowerOfTen19) * kPowerOfTen19;  // 10^38
  // Zeros at the end of the fraction make room for the other digits.
  for (scale = std::min(scale_, scale); positive.words_[2] != 0 || positive.words_[3] != 0 || units() >= kUnitsEnd; --scale) {
    if (scale == 0 || positive.divide(10) != 0) return std::nullopt;
  }
  const auto signed_units = static_cast<__int128>(units());
  return Numeric::of(is_negative ? -signed_units : signed_units, static_cast<int>(scale));
}

void RetractableDecimalSum::merge(const RetractableDecimalSum& other) {
  sum_.merge(other.sum_);
  for (size_t scale = 0; scale < std::size(count_by_scale_); ++scale) count_by_scale_[scale] += other.count_by_scale_[scale];
}

std::optional<Numeric> RetractableDecimalSum::value() const {
  int64_t scale = columnar::kNumericScaleMax;
  while (scale > 0 && count_by_scale_[scale] == 0) --scale;
  return sum_.value(scale);
}

void FloatSum::add(double value, int64_t weight) {
  if (std::isnan(value)) {
    nans_ += weight;
    return;
  }
  if (std::isinf(value)) {
    infinities_[std::signbit(value) ? 1 : 0] += weight;
    return;
  }
  const auto bits = std::bit_cast<uint64_t>(value);
  const uint64_t exponent = bits >> 52 & 0x7ff;
  const uint64_t fraction = (bits & ((uint64_t{1} << 52) - 1)) | (exponent == 0 ? 0 : uint64_t{1} << 52);
  const uint64_t shift = exponent == 0 ? 0 : exponent - 1;
  // At most 117 bits, shifted by up to 63, fit into three words.
  const Wide product = static_cast<Wide>(fraction) * magnitude(weight);
  const auto by = static_cast<unsigned>(shift % 64);
  const auto low = static_cast<uint64_t>(product);
  const auto high = static_cast<uint64_t>(product >> 64);
  uint64_t parts[3] = {low << by, high << by, 0};
  if (by != 0) {
    parts[1] |= low >> (64 - by);
    parts[2] = high >> (64 - by);
  }
  const std::span<uint64_t> words = std::span(words_).subspan(shift / 64);
  const bool is_negative = std::signbit(value) != (weight < 0);
  // a - b is ~(~a + b).
  if (is_negative) {
    for (uint64_t& word : words) word = ~word;
  }
  for (size_t i = 0; i < 3 && i < words.size(); ++i) add_carry(words.subspan(i), parts[i]);
  if (is_negative) {
    for (uint64_t& word : words) word = ~word;
  }
}

void FloatSum::merge(const FloatSum& other) {
  add_words(words_, other.words_);
  infinities_[0] += other.infinities_[0];
  infinities_[1] += other.infinities_[1];
  nans_ += other.nans_;
}

std::optional<double> FloatSum::value() const {
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  if (nans_ != 0 || (infinities_[0] != 0 && infinities_[1] != 0)) return std::numeric_limits<double>::quiet_NaN();
  if (infinities_[0] != 0) return kInfinity;
  if (infinities_[1] != 0) return -kInfinity;
  FloatSum positive = *this;
  const bool is_negative = static_cast<int64_t>(words_[kWords - 1]) < 0;
  if (is_negative) negate(positive.words_);
  const uint64_t* words = positive.words_;
  int top = kWords - 1;
  while (top > 0 && words[top] == 0) --top;
  // Take the top 64 bits. Any set bit below them becomes a sticky bit, which breaks ties.
  const int free = std::countl_zero(words[top]);
  uint64_t first = words[top];
  int exponent = 64 * top;
  if (top > 0) {
    if (free > 0) first = first << free | words[top - 1] >> (64 - free);
    exponent -= free;
    const bool has_more = (free > 0 && words[top - 1] << free != 0) || (free == 0 && words[top - 1] != 0) ||
                          std::any_of(words, words + top - 1, [](uint64_t word) { return word != 0; });
    first |= has_more ? 1 : 0;
  }
  const double result = std::ldexp(static_cast<double>(first), exponent - 1074);
  if (std::isinf(result)) return std::nullopt;
  return is_negative ? -result : result;
}

}  // namespace weir::streams
