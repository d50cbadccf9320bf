#include "weir/lake/parquet/parquet_column.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <limits>
#include <string_view>
#include <type_traits>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/base/utf8.h"
#include "weir/columnar/power_of_ten.h"
#include "weir/columnar/row.h"
#include "weir/lake/parquet/thrift_writer.h"

namespace weir::lake {
namespace {

using columnar::Column;
using columnar::TypeKind;

static_assert(std::endian::native == std::endian::little, "PLAIN values are copied from memory");

constexpr size_t kPageBytesTarget = 256 << 10;
constexpr size_t kBoundBytesMax = 64;
constexpr int kPageZstdLevel = 1;

// Appends values of `width` bits, 1 or 2, starting at the least significant bit. The count is padded to a multiple of 8.
void append_bit_packed(std::string& out, std::string_view values, size_t width) {
  const size_t begin = out.size();
  out.resize(begin + (values.size() + 7) / 8 * width);
  char* const to = out.data() + begin;
  for (size_t i = 0; i < values.size(); ++i) to[i * width / 8] |= static_cast<char>(values[i] << (i * width % 8));
}

// Appends the length and one run of Parquet's hybrid of run-length encoding and bit-packing.
void append_levels(std::string& page, std::string_view levels, size_t width) {
  std::string run;
  if (levels.substr(1) == levels.substr(0, levels.size() - 1)) {
    append_unsigned_varint(run, levels.size() << 1);
    run += levels.front();
  } else {
    append_unsigned_varint(run, (levels.size() + 7) / 8 << 1 | 1);
    append_bit_packed(run, levels, width);
  }
  const auto length = static_cast<uint32_t>(run.size());
  page.append(reinterpret_cast<const char*>(&length), sizeof length);
  page += run;
}

Bound shortened_bound(std::string_view value, bool is_string) {
  size_t size = std::min(value.size(), kBoundBytesMax);
  while (is_string && size > 0 && size < value.size() && is_utf8_continuation(value[size])) --size;
  return {std::string(value.substr(0, size)), size == value.size()};
}

// Increments the last character of a shortened value that allows it, so that the bound is above the value and still UTF-8.
std::optional<Bound> shortened_upper_bound(std::string_view value, bool is_string) {
  Bound bound = shortened_bound(value, is_string);
  if (bound.is_exact) return bound;
  for (std::string& text = bound.value; !text.empty(); text.pop_back()) {
    const auto last = static_cast<unsigned char>(text.back());
    if (is_string ? last != 0x7f && last != 0xbf : last != 0xff) {
      text.back() = static_cast<char>(last + 1);
      return bound;
    }
    while (is_string && text.size() > 1 && is_utf8_continuation(text.back())) text.pop_back();
  }
  return std::nullopt;
}

class PlainColumnEncoder final : public ColumnEncoder {
 public:
  PlainColumnEncoder(const ColumnType& type, codec::Zstd& zstd) : type_(type), zstd_(zstd) {}

  Result<void> add(const Column& column) override {
    if (type_.is_list) {
      WEIR_CHECK(add_lists(column));
    } else {
      const size_t begin = definitions_.size();
      definitions_.resize(begin + column.rows, 1);
      for (uint32_t row = 0; !column.valid.empty() && row < column.rows; ++row) {
        if (!column.is_null(row)) continue;
        if (type_.is_required) return fail(SqlState::kNotNullViolation, "a required value is NULL");
        definitions_[begin + row] = 0;
        ++chunk_.nulls;
      }
      WEIR_CHECK(add_values(column));
    }
    return values_.size() + definitions_.size() >= kPageBytesTarget ? write_page() : Result<void>();
  }

  size_t memory_bytes() const override {
    return sizeof *this + pages_.size() + repetitions_.capacity() + definitions_.capacity() + values_.capacity();
  }

  Result<ColumnChunk> finish(std::string& file) override {
    WEIR_CHECK(write_page());
    chunk_.offset = std::ssize(file);
    chunk_.compressed_bytes = std::ssize(pages_);
    file += pages_;
    if (!type_.is_list && chunk_.nans == 0 && chunk_.nulls < chunk_.values) set_bounds();
    return chunk_;
  }

 private:
  // The definition levels are 0 for a NULL list, 1 for an empty list, 2 for a NULL element and 3 for a value.
  Result<void> add_lists(const Column& column) {
    columnar::ColumnBuilder builder({.kind = type_.kind});
    size_t at = definitions_.size();
    for (uint32_t row = 0; row < column.rows; ++row) {
      const uint32_t before = builder.rows();
      if (!column.is_null(row)) WEIR_CHECK(columnar::read_cells(column.text(row), builder));
      const size_t count = builder.rows() - before;
      repetitions_ += '\0';
      if (count == 0) {
        definitions_ += column.is_null(row) ? '\0' : '\1';
      } else {
        definitions_.append(count, '\3');
        repetitions_.append(count - 1, '\1');
      }
    }
    const columnar::ColumnPtr elements = builder.finish();
    for (uint32_t element = 0; at < definitions_.size(); ++at)
      if (definitions_[at] == '\3' && elements->is_null(element++)) definitions_[at] = '\2';
    return add_values(*elements);
  }

  Result<void> add_values(const Column& column) {
    if (type_.precision != 0) return add_decimals(column);
    switch (type_.kind) {
      case TypeKind::kBoolean: add_numbers<uint8_t, uint8_t>(column); break;
      case TypeKind::kSmallint: add_numbers<int16_t, int32_t>(column); break;
      case TypeKind::kInteger:
      case TypeKind::kDate: add_numbers<int32_t, int32_t>(column); break;
      case TypeKind::kFloat4: add_numbers<double, float>(column); break;
      case TypeKind::kFloat8: add_numbers<double, double>(column); break;
      case TypeKind::kNumeric:
      case TypeKind::kInterval: add_as_text(column); break;
      default: type_.physical == PhysicalType::kInt64 ? add_numbers<int64_t, int64_t>(column) : add_byte_strings(column);
    }
    return {};
  }

  // Returns room for `bytes` more bytes of values. end_values() releases what was not used.
  char* begin_values(size_t bytes) {
    values_.resize(values_.size() + bytes);
    return values_.data() + values_.size() - bytes;
  }
  void end_values(const char* end) { values_.resize(static_cast<size_t>(end - values_.data())); }

  template <typename From, typename To>
  void add_numbers(const Column& column) {
    using Wide = std::conditional_t<std::is_floating_point_v<To>, double, int64_t>;
    Wide low = std::is_floating_point_v<To> ? std::numeric_limits<Wide>::infinity() : std::numeric_limits<Wide>::max();
    Wide high = std::is_floating_point_v<To> ? -low : std::numeric_limits<Wide>::lowest();
    char* to = begin_values(column.rows * sizeof(To));
    for (uint32_t row = 0; row < column.rows; ++row) {
      if (column.is_null(row)) continue;
      const auto value = static_cast<To>(column.get<From>(row));
      std::memcpy(to, &value, sizeof value);
      to += sizeof value;
      low = std::min<Wide>(low, value);
      high = std::max<Wide>(high, value);
      if constexpr (std::is_floating_point_v<To>) chunk_.nans += std::isnan(value) ? 1 : 0;
    }
    end_values(to);
    if constexpr (std::is_floating_point_v<To>) {
      float_low_ = std::min(float_low_, low);
      float_high_ = std::max(float_high_, high);
    } else {
      integer_low_ = std::min<__int128>(integer_low_, low);
      integer_high_ = std::max<__int128>(integer_high_, high);
    }
  }

  Result<void> add_decimals(const Column& column) {
    const auto limit = static_cast<__int128>(columnar::detail::power_of_ten(type_.precision));
    char* to = begin_values(size_t{column.rows} * type_.bytes);
    for (uint32_t row = 0; row < column.rows; ++row) {
      if (column.is_null(row)) continue;
      const auto value = column.get<columnar::Numeric>(row);
      __int128 units = value.units();
      if (value.scale != type_.scale) {
        const columnar::NumericResult scaled = columnar::round_to(value, type_.scale);
        const bool is_exact = scaled && scaled->scale == type_.scale && std::is_eq(columnar::compare(*scaled, value));
        units = is_exact ? scaled->units() : limit;
      }
      if (units >= limit || units <= -limit)
        return fail(SqlState::kNumericValueOutOfRange, fmt::format("{} does not fit {}", columnar::text_of(value), type_.name));
      store_integer(to, units);
      to += type_.bytes;
      integer_low_ = std::min(integer_low_, units);
      integer_high_ = std::max(integer_high_, units);
    }
    end_values(to);
    return {};
  }

  void store_integer(char* to, __int128 value) const {
    std::memcpy(to, &value, type_.bytes);
    if (type_.physical == PhysicalType::kFixed) std::reverse(to, to + type_.bytes);
  }

  void add_as_text(const Column& column) {
    columnar::ColumnBuilder texts({.kind = TypeKind::kText});
    for (uint32_t row = 0; row < column.rows; ++row)
      if (!column.is_null(row)) texts.add_text(columnar::text_of(column.value(row)));
    add_byte_strings(*texts.finish());
  }

  void add_byte_strings(const Column& column) {
    const bool has_length = type_.physical == PhysicalType::kByteArray;
    char* to = begin_values(column.heap.size() + column.rows * sizeof(uint32_t));
    for (uint32_t row = 0; row < column.rows; ++row) {
      if (column.is_null(row)) continue;
      const std::string_view value = column.text(row);
      if (has_length) {
        const auto length = static_cast<uint32_t>(value.size());
        std::memcpy(to, &length, sizeof length);
        to += sizeof length;
      }
      std::memcpy(to, value.data(), value.size());
      to += value.size();
      // One byte more than a bound has shows that it is not exact.
      const std::string_view prefix = value.substr(0, kBoundBytesMax + 1);
      if (!text_low_ || prefix < *text_low_) text_low_ = prefix;
      if (prefix > text_high_) text_high_ = prefix;
    }
    end_values(to);
  }

  Bound number_bound(__int128 integer, double floating) const {
    Bound bound{std::string(type_.bytes, '\0')};
    if (type_.physical == PhysicalType::kDouble) {
      std::memcpy(bound.value.data(), &floating, sizeof floating);
    } else if (type_.physical == PhysicalType::kFloat) {
      const auto single = static_cast<float>(floating);
      std::memcpy(bound.value.data(), &single, sizeof single);
    } else {
      store_integer(bound.value.data(), integer);
    }
    return bound;
  }

  void set_bounds() {
    if (text_low_) {
      chunk_.lower = shortened_bound(*text_low_, type_.is_string());
      chunk_.upper = shortened_upper_bound(text_high_, type_.is_string());
    } else {
      // A bound of zero must include both signs.
      chunk_.lower = number_bound(integer_low_, float_low_ == 0 ? -0.0 : float_low_);
      chunk_.upper = number_bound(integer_high_, float_high_ == 0 ? 0.0 : float_high_);
    }
  }

  Result<void> write_page() {
    constexpr int kDataPage = 0;
    if (definitions_.empty()) return {};
    std::string page;
    if (type_.is_list) append_levels(page, repetitions_, 1);
    if (!type_.is_required) append_levels(page, definitions_, type_.is_list ? 2 : 1);
    if (type_.physical == PhysicalType::kBoolean)
      append_bit_packed(page, values_, 1);
    else
      page += values_;
    WEIR_TRY(const Bytes compressed, zstd_.compress(kPageZstdLevel, as_bytes(page)));
    if (std::max(page.size(), compressed.size()) > INT32_MAX)
      return fail(ErrorCode::kOutputTooLarge, "a Parquet page would exceed 2 GB");

    const size_t begin = pages_.size();
    ThriftWriter header(pages_);
    header.int32(1, kDataPage).int32(2, std::ssize(page)).int32(3, std::ssize(compressed));
    header.begin(5)
        .int32(1, std::ssize(definitions_))
        .int32(2, kPlainEncoding)
        .int32(3, kRleEncoding)
        .int32(4, kRleEncoding)
        .end();
    header.end();
    chunk_.uncompressed_bytes += static_cast<int64_t>(pages_.size() - begin + page.size());
    chunk_.values += std::ssize(definitions_);
    pages_ += as_text(compressed);
    repetitions_.clear();
    definitions_.clear();
    values_.clear();
    return {};
  }

  const ColumnType& type_;
  codec::Zstd& zstd_;
  std::string pages_;  // complete and compressed
  ColumnChunk chunk_;
  // The current page. Levels and booleans take one byte each.
  std::string repetitions_;
  std::string definitions_;
  std::string values_;
  __int128 integer_low_ = static_cast<__int128>(columnar::detail::kUnitsMax);
  __int128 integer_high_ = -integer_low_;
  double float_low_ = std::numeric_limits<double>::infinity();
  double float_high_ = -float_low_;
  std::optional<std::string> text_low_;
  std::string text_high_;
};

}  // namespace

std::unique_ptr<ColumnEncoder> make_column_encoder(const ColumnType& type, codec::Zstd& zstd) {
  return std::make_unique<PlainColumnEncoder>(type, zstd);
}

}  // namespace weir::lake
