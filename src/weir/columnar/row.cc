#include "weir/columnar/row.h"

#include <concepts>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/varint.h"
#include "weir/columnar/cell.h"
#include "weir/columnar/fixed_type.h"
#include "weir/columnar/power_of_ten.h"

namespace weir::columnar {

namespace {

std::unexpected<Error> invalid_row(std::string_view why) {
  return fail(ErrorCode::kMalformedFile, fmt::format("invalid stored row: {}", why));
}

bool is_valid(bool) { return true; }
bool is_valid(std::integral auto) { return true; }
bool is_valid(double) { return true; }
bool is_valid(const Interval&) { return true; }
bool is_valid(const Numeric& value) {
  const auto most = static_cast<__int128>(detail::kUnitsMax);
  return value.scale >= 0 && value.scale <= kNumericScaleMax && value.units() <= most && value.units() >= -most;
}

// Decodes the cells of a row in sequence.
class CellReader {
 public:
  explicit CellReader(std::string_view bytes) : rest_(bytes) {}

  bool is_done() const { return rest_.empty(); }

  Result<void> read(ColumnBuilder& into) {
    if (rest_.empty() || (rest_.front() != kNullCell && rest_.front() != kValueCell)) return invalid_row("invalid null flag");
    const bool is_null = rest_.front() == kNullCell;
    rest_.remove_prefix(1);
    if (is_null) {
      into.add_null();
      return {};
    }
    if (fixed_width(into.type().kind) == 0) return read_text(into);
    return with_fixed_type(into.type().kind, [&](auto zero) { return read_fixed<decltype(zero)>(into); });
  }

 private:
  template <typename T>
  Result<void> read_fixed(ColumnBuilder& into) {
    if (rest_.size() < sizeof(T)) return invalid_row("truncated value");
    if constexpr (std::same_as<T, bool>) {
      if (rest_.front() != 0 && rest_.front() != 1) return invalid_row("invalid boolean");
    }
    T value;
    std::memcpy(&value, rest_.data(), sizeof(T));
    if (!is_valid(value)) return invalid_row("numeric out of range");
    rest_.remove_prefix(sizeof(T));
    into.add(value);
    return {};
  }

  Result<void> read_text(ColumnBuilder& into) {
    uint64_t size = 0;
    const auto* begin = reinterpret_cast<const std::byte*>(rest_.data());
    const std::byte* text = get_unsigned_varint(begin, begin + rest_.size(), kVarintBytesMax, size);
    if (text == nullptr || size > rest_.size() - static_cast<size_t>(text - begin)) return invalid_row("truncated string");
    rest_.remove_prefix(static_cast<size_t>(text - begin));
    into.add_text(rest_.substr(0, size));
    rest_.remove_prefix(size);
    return {};
  }

  std::string_view rest_;
};

}  // namespace

void append_cell(std::string& bytes, const Column& column, uint32_t row) {
  if (column.is_null(row)) {
    bytes += kNullCell;
    return;
  }
  const size_t width = fixed_width(column.type.kind);
  if (width == 0) return append_text_cell(bytes, column.text(row));
  bytes += kValueCell;
  bytes.append(reinterpret_cast<const char*>(column.fixed.data()) + row * width, width);
}

void append_row(std::string& bytes, const Batch& batch, uint32_t row) {
  for (const ColumnPtr& column : batch.columns) append_cell(bytes, *column, row);
}

Result<void> read_cells(std::string_view bytes, ColumnBuilder& into) {
  CellReader cells(bytes);
  while (!cells.is_done()) WEIR_CHECK(cells.read(into));
  return {};
}

std::string_view skip_cells(std::string_view bytes, std::span<const Field> fields) {
  const auto* at = reinterpret_cast<const std::byte*>(bytes.data());
  const std::byte* const end = at + bytes.size();
  for (const Field& field : fields) {
    WEIR_ASSERT(at < end);
    if (static_cast<char>(*at++) == kNullCell) continue;
    uint64_t size = fixed_width(field.type.kind);
    if (size == 0) at = get_unsigned_varint(at, end, kVarintBytesMax, size);
    WEIR_ASSERT(at != nullptr && size <= static_cast<size_t>(end - at), size);
    at += size;
  }
  return bytes.substr(bytes.size() - static_cast<size_t>(end - at));
}

Result<void> read_row(std::string_view bytes, BatchBuilder& into, int64_t weight) {
  CellReader cells(bytes);
  for (size_t i = 0; i < into.schema()->fields.size(); ++i) {
    if (auto read = cells.read(into.column(i)); !read) {
      into.drop_unfinished_row();
      return read;
    }
  }
  if (!cells.is_done()) {
    into.drop_unfinished_row();
    return invalid_row("trailing bytes after the last column");
  }
  into.end_row(weight);
  return {};
}

Result<std::vector<Value>> read_row(std::string_view bytes, const Schema& schema) {
  CellReader cells(bytes);
  std::vector<Value> values;
  values.reserve(schema.fields.size());
  for (const Field& field : schema.fields) {
    ColumnBuilder cell(field.type);
    WEIR_CHECK(cells.read(cell));
    values.push_back(cell.finish()->value(0));
  }
  if (!cells.is_done()) return invalid_row("trailing bytes after the last column");
  return values;
}

}  // namespace weir::columnar
