// The bitwise operators & | # ~ << >>, and to_hex.
#include <charconv>
#include <concepts>
#include <functional>
#include <type_traits>

#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

template <typename Operation, std::signed_integral T>
T bitwise(T a, T b) {
  return static_cast<T>(Operation()(a, b));
}

template <std::signed_integral T>
T bitwise_not(T value) {
  return static_cast<T>(~value);
}

// As on the CPU, and therefore in PostgreSQL, the shift count is taken modulo 32 or 64.
template <std::signed_integral T>
int shift_count(int32_t distance) {
  constexpr int32_t kMask = sizeof(T) == sizeof(int64_t) ? 63 : 31;
  return distance & kMask;
}
template <std::signed_integral T>
T shift_left(T value, int32_t distance) {
  return static_cast<T>(static_cast<uint64_t>(int64_t{value}) << shift_count<T>(distance));
}
template <std::signed_integral T>
T shift_right(T value, int32_t distance) {
  return static_cast<T>(int64_t{value} >> shift_count<T>(distance));
}

template <std::signed_integral T>
void write_hexadecimal(T value, std::string& out) {
  char digits[sizeof(T) * 2];
  out.append(digits, std::to_chars(digits, digits + sizeof digits, static_cast<std::make_unsigned_t<T>>(value), 16).ptr);
}

constexpr Function kBits[] = {
    {"&", {kSmallint, kSmallint}, kSmallint, each<bitwise<std::bit_and<>, int16_t>>, false},
    {"&", {kInteger, kInteger}, kInteger, each<bitwise<std::bit_and<>, int32_t>>, false},
    {"&", {kBigint, kBigint}, kBigint, each<bitwise<std::bit_and<>, int64_t>>, false},
    {"|", {kSmallint, kSmallint}, kSmallint, each<bitwise<std::bit_or<>, int16_t>>, false},
    {"|", {kInteger, kInteger}, kInteger, each<bitwise<std::bit_or<>, int32_t>>, false},
    {"|", {kBigint, kBigint}, kBigint, each<bitwise<std::bit_or<>, int64_t>>, false},
    {"#", {kSmallint, kSmallint}, kSmallint, each<bitwise<std::bit_xor<>, int16_t>>, false},
    {"#", {kInteger, kInteger}, kInteger, each<bitwise<std::bit_xor<>, int32_t>>, false},
    {"#", {kBigint, kBigint}, kBigint, each<bitwise<std::bit_xor<>, int64_t>>, false},
    {"~", {kSmallint}, kSmallint, each<bitwise_not<int16_t>>, false},
    {"~", {kInteger}, kInteger, each<bitwise_not<int32_t>>, false},
    {"~", {kBigint}, kBigint, each<bitwise_not<int64_t>>, false},
    {"<<", {kSmallint, kInteger}, kSmallint, each<shift_left<int16_t>>, false},
    {"<<", {kInteger, kInteger}, kInteger, each<shift_left<int32_t>>, false},
    {"<<", {kBigint, kInteger}, kBigint, each<shift_left<int64_t>>, false},
    {">>", {kSmallint, kInteger}, kSmallint, each<shift_right<int16_t>>, false},
    {">>", {kInteger, kInteger}, kInteger, each<shift_right<int32_t>>, false},
    {">>", {kBigint, kInteger}, kBigint, each<shift_right<int64_t>>, false},
    {"to_hex", {kInteger}, kText, each<write_hexadecimal<int32_t>>},
    {"to_hex", {kBigint}, kText, each<write_hexadecimal<int64_t>>},
};

}  // namespace

std::span<const Function> bit_functions() { return kBits; }

}  // namespace weir::columnar
