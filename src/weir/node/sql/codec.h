// Encodes plain values for the sockets between the broker and the SQL process. Both run the same binary, so the format has no
// versions and is never stored.
//
// A struct is encoded field by field, found by structured bindings: a new field needs no change here, and a field of an
// unsupported type is a compile error. Decoding is safe on untrusted input.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "weir/base/is_instance.h"
#include "weir/base/reader.h"
#include "weir/base/sql_state.h"
#include "weir/base/strong_id.h"
#include "weir/base/time.h"
#include "weir/base/writer.h"

namespace weir::node {

// To serialize only some fields of a struct, specialize this with a static `of(value)` that returns std::tie of those fields.
template <typename T>
struct SentFields {};

namespace codec_detail {

template <typename T>
concept Container = requires(T& items) { items.insert(items.end(), *items.begin()); };

// The element of a container without the const of a map's key.
template <typename T>
struct Element {
  using Type = T;
};
template <typename Key, typename Value>
struct Element<std::pair<const Key, Value>> {
  using Type = std::pair<Key, Value>;
};

struct AnyField {
  template <typename T>
  operator T() const;  // NOLINT(google-explicit-constructor): initializes a field of any type
};

template <typename T, typename... Fields>
consteval size_t field_count() {
  if constexpr (requires { T{Fields()..., AnyField()}; }) {
    return field_count<T, Fields..., AnyField>();
  } else {
    return sizeof...(Fields);
  }
}

// Calls `visit` with all fields of `value`.
template <typename T, typename Visit>
void visit_fields(T& value, const Visit& visit) {
  static_assert(std::is_aggregate_v<T>, "this type cannot be sent between the processes");
  constexpr size_t kCount = field_count<std::remove_const_t<T>>();
  static_assert(kCount <= 23 && (kCount > 0 || std::is_empty_v<T>), "unsupported number of fields");
#define WEIR_VISIT_FIELDS(count, ...) \
  if constexpr (kCount == (count)) {  \
    auto& [__VA_ARGS__] = value;      \
    visit(__VA_ARGS__);               \
  }
  WEIR_VISIT_FIELDS(1, a)
  WEIR_VISIT_FIELDS(2, a, b)
  WEIR_VISIT_FIELDS(3, a, b, c)
  WEIR_VISIT_FIELDS(4, a, b, c, d)
  WEIR_VISIT_FIELDS(5, a, b, c, d, e)
  WEIR_VISIT_FIELDS(6, a, b, c, d, e, f)
  WEIR_VISIT_FIELDS(7, a, b, c, d, e, f, g)
  WEIR_VISIT_FIELDS(8, a, b, c, d, e, f, g, h)
  WEIR_VISIT_FIELDS(9, a, b, c, d, e, f, g, h, i)
  WEIR_VISIT_FIELDS(10, a, b, c, d, e, f, g, h, i, j)
  WEIR_VISIT_FIELDS(11, a, b, c, d, e, f, g, h, i, j, k)
  WEIR_VISIT_FIELDS(12, a, b, c, d, e, f, g, h, i, j, k, l)
  WEIR_VISIT_FIELDS(13, a, b, c, d, e, f, g, h, i, j, k, l, m)
  WEIR_VISIT_FIELDS(14, a, b, c, d, e, f, g, h, i, j, k, l, m, n)
  WEIR_VISIT_FIELDS(15, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o)
  WEIR_VISIT_FIELDS(16, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p)
  WEIR_VISIT_FIELDS(17, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q)
  WEIR_VISIT_FIELDS(18, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r)
  WEIR_VISIT_FIELDS(19, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s)
  WEIR_VISIT_FIELDS(20, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t)
  WEIR_VISIT_FIELDS(21, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u)
  WEIR_VISIT_FIELDS(22, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u, v)
  WEIR_VISIT_FIELDS(23, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u, v, w)
#undef WEIR_VISIT_FIELDS
}

template <typename T, typename Visit>
  requires requires(T& value) { SentFields<std::remove_const_t<T>>::of(value); }
void visit_fields(T& value, const Visit& visit) {
  std::apply(visit, SentFields<std::remove_const_t<T>>::of(value));
}

// Holds a process-local resource, such as a memory reservation. It is not serialized and decodes as null.
using LocalHandle = std::shared_ptr<const void>;

struct ErrorFields {
  ErrorCode code = ErrorCode::kNone;
  std::string message;
  SqlState state = SqlState::kNone;
  std::optional<SqlDetail> detail;
};

template <typename T>
void put(Writer& out, const T& value) {
  if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
    out.varlong(static_cast<int64_t>(value));
  } else if constexpr (std::is_same_v<T, double>) {
    out.f64(value);
  } else if constexpr (std::is_same_v<T, Duration>) {
    out.varlong(value.count());
  } else if constexpr (kIsInstance<T, StrongId>) {
    put(out, value.value());
  } else if constexpr (std::is_same_v<T, std::string>) {
    put(out, value.size());
    out.bytes(as_bytes(value));
  } else if constexpr (std::is_same_v<T, Error>) {
    const SqlDetail* const detail = value.sql_detail();
    put(out, ErrorFields{value.code(), value.message(), value.sql_state(), detail ? std::optional(*detail) : std::nullopt});
  } else if constexpr (std::is_same_v<T, LocalHandle>) {
    return;
  } else if constexpr (kIsInstance<T, std::optional>) {
    put(out, value.has_value());
    if (value) put(out, *value);
  } else if constexpr (kIsInstance<T, std::expected>) {
    put(out, value.has_value());
    if (!value) return put(out, value.error());
    if constexpr (!std::is_void_v<typename T::value_type>) put(out, *value);
  } else if constexpr (kIsInstance<T, std::variant>) {
    put(out, value.index());
    std::visit([&out](const auto& alternative) { put(out, alternative); }, value);
  } else if constexpr (kIsInstance<T, std::pair>) {
    put(out, value.first);
    put(out, value.second);
  } else if constexpr (Container<T>) {
    put(out, value.size());
    for (const typename T::value_type& item : value) put(out, item);
  } else {
    visit_fields(value, [&out](const auto&... fields) { (put(out, fields), ...); });
  }
}

template <typename T>
T get(Reader& in);

// Reads an element count. Every element takes at least one byte, so a count above the remaining size is malformed.
inline size_t get_count(Reader& in) {
  const auto count = static_cast<size_t>(in.varlong());
  return count <= in.remaining() ? count : static_cast<size_t>(in.fail());
}

template <typename Variant, size_t kIndex = 0>
Variant get_alternative(Reader& in, size_t index) {
  if constexpr (kIndex == std::variant_size_v<Variant>) {
    in.fail();
    return Variant();
  } else {
    if (index != kIndex) return get_alternative<Variant, kIndex + 1>(in, index);
    return Variant(std::in_place_index<kIndex>, get<std::variant_alternative_t<kIndex, Variant>>(in));
  }
}

template <typename T>
T get(Reader& in) {
  if constexpr (std::is_integral_v<T> || std::is_enum_v<T> || std::is_same_v<T, Duration>) {
    return static_cast<T>(in.varlong());
  } else if constexpr (std::is_same_v<T, double>) {
    return in.f64();
  } else if constexpr (kIsInstance<T, StrongId>) {
    return T(get<typename T::rep>(in));
  } else if constexpr (std::is_same_v<T, std::string>) {
    return std::string(as_text(in.bytes(get_count(in))));
  } else if constexpr (std::is_same_v<T, Error>) {
    auto fields = get<ErrorFields>(in);
    const Error error = Error(fields.code, std::move(fields.message)).with(fields.state);
    return fields.detail ? error.with(std::move(*fields.detail)) : error;
  } else if constexpr (std::is_same_v<T, LocalHandle>) {
    return nullptr;
  } else if constexpr (kIsInstance<T, std::optional>) {
    return get<bool>(in) ? T(get<typename T::value_type>(in)) : std::nullopt;
  } else if constexpr (std::is_same_v<T, Result<void>>) {
    return get<bool>(in) ? T() : fail(get<Error>(in));
  } else if constexpr (kIsInstance<T, std::expected>) {
    return get<bool>(in) ? T(get<typename T::value_type>(in)) : fail(get<Error>(in));
  } else if constexpr (kIsInstance<T, std::variant>) {
    return get_alternative<T>(in, get<size_t>(in));
  } else if constexpr (kIsInstance<T, std::pair>) {
    return T{get<typename T::first_type>(in), get<typename T::second_type>(in)};
  } else if constexpr (Container<T>) {
    T items;
    for (size_t left = get_count(in); left > 0 && !in.failed(); --left)
      items.insert(items.end(), get<typename Element<typename T::value_type>::Type>(in));
    return items;
  } else {
    T value{};
    visit_fields(value, [&in]<typename... Field>(Field&... fields) { ((fields = get<Field>(in)), ...); });
    return value;
  }
}

}  // namespace codec_detail

template <typename T>
Bytes encode_message(const T& value) {
  Writer out;
  codec_detail::put(out, value);
  return std::move(out).take();
}

// Errors: kMalformedFrame.
template <typename T>
Result<T> decode_message(ByteView bytes) {
  Reader in(bytes);
  Result<T> value(std::in_place, codec_detail::get<T>(in));
  if (in.failed() || in.remaining() > 0)
    return fail(ErrorCode::kMalformedFrame, "malformed message between broker and SQL process");
  return value;
}

}  // namespace weir::node
