// String helpers that do not depend on the locale: ASCII case, trimming, integers, spelling suggestions and base64. All are pure.
// codec/unicode.h covers characters outside ASCII.
#pragma once

#include <cstddef>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "weir/base/bytes.h"

namespace weir {

// Bytes outside ASCII are left unchanged.
constexpr char ascii_lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }
constexpr char ascii_upper(char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c; }
std::string ascii_lower(std::string_view text);
std::string ascii_upper(std::string_view text);
bool equals_ignore_case(std::string_view a, std::string_view b);

inline constexpr std::string_view kAsciiWhitespace = " \t\n\v\f\r";
// `text` without the leading and trailing bytes that occur in `characters`.
std::string_view trim(std::string_view text, std::string_view characters = kAsciiWhitespace);

template <typename Integer>
struct IntegerRules {
  Integer min = std::numeric_limits<Integer>::min();
  Integer max = std::numeric_limits<Integer>::max();
  int base = 10;
};

// Parses all of `text`, as in parse_integer<int32_t>(text, {.min = 1}). Returns nullopt unless it is a number within the bounds,
// written as digits with an optional "-" for a signed type: no "+", "0x" or whitespace. text.cc lists the types.
template <typename Integer>
std::optional<Integer> parse_integer(std::string_view text, IntegerRules<Integer> rules = {});

// The number of insertions, deletions, substitutions and transpositions of adjacent bytes that turn `a` into `b` (the optimal
// string alignment distance). Takes O(a.size() * b.size()) time.
size_t edit_distance(std::string_view a, std::string_view b);

// The first of the `candidates` with the least edit distance to `name`, or empty if none is within `max_distance`. A candidate
// that has nothing in common with `name` never matches. The result points into `candidates`.
template <typename Strings>
std::string_view closest_match(std::string_view name, const Strings& candidates, size_t max_distance) {
  std::string_view closest;
  size_t limit = max_distance + 1;
  for (const std::string_view candidate : candidates) {
    const size_t longer = name.size() > candidate.size() ? name.size() : candidate.size();
    const size_t shorter = name.size() + candidate.size() - longer;
    if (longer - shorter >= limit) continue;  // the distance is at least the difference in length
    const size_t distance = edit_distance(name, candidate);
    if (distance >= limit || distance >= longer) continue;
    limit = distance;
    closest = candidate;
  }
  return closest;
}

// Base64 with padding (RFC 4648, section 4). Decoding returns nullopt for whitespace, any other byte outside the alphabet, and
// missing or misplaced padding.
std::string base64_encode(ByteView bytes);
std::optional<Bytes> base64_decode(std::string_view text);

// URL-safe base64 without padding (RFC 4648, section 5), as in a JWT. Decoding rejects padding.
std::string base64url_encode(ByteView bytes);
std::optional<Bytes> base64url_decode(std::string_view text);

}  // namespace weir
