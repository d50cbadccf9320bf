// The positions of the fields in the objects of a jsonb column, so that reading a field needs no scan. It may lack any row, and
// is never stored.
//
// Owner: a ColumnBuilder, and then its immutable Column.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace weir::columnar {

// The quoted names of an object's fields, in canonical order.
using JsonbNames = std::shared_ptr<const std::vector<std::string>>;

class JsonbIndex {
 public:
  static constexpr size_t kObjectBytesMax = UINT16_MAX;
  static constexpr size_t kNameListsMax = 64;

  // `row` follows all rows that were added. `ends` has the offset after each field's value in the row's text.
  void add(uint32_t row, const JsonbNames& names, std::span<const uint16_t> ends);
  void truncate(uint32_t rows);
  std::shared_ptr<const JsonbIndex> pick(std::span<const uint32_t> rows) const;
  bool contains(uint32_t row) const { return row < starts_.size() && starts_[row] != kNone; }
  size_t memory_bytes() const;

  // Finds the field with one name in each row.
  class Lookup {
   public:
    Lookup(const JsonbIndex& index, std::string_view quoted_name);

    bool contains(uint32_t row) const { return row < starts_.size() && starts_[row] != kNone; }
    // The index must contain `row`, whose text is `json`. Returns nullopt if it has no such field.
    std::optional<std::string_view> find(uint32_t row, std::string_view json) const {
      const uint16_t* const entry = entries_ + starts_[row];
      const uint32_t position = positions_[entry[0]];
      if (position == kNone) return std::nullopt;
      const size_t name = position == 0 ? 1 : entry[position] + kSeparatorBytes;
      return std::string_view(json.data() + name + name_bytes_ + kSeparatorBytes, json.data() + entry[position + 1]);
    }

   private:
    static constexpr size_t kSeparatorBytes = 2;  // ", " or ": "

    std::span<const uint32_t> starts_;
    const uint16_t* entries_;
    size_t name_bytes_;
    std::array<uint32_t, kNameListsMax> positions_ = {};  // in each list of names
  };

 private:
  static constexpr uint32_t kNone = UINT32_MAX;

  std::vector<JsonbNames> name_lists_;
  std::vector<uint32_t> starts_;   // by row: its first element in `entries_`, or kNone
  std::vector<uint16_t> entries_;  // for each row: an index into `name_lists_`, then the ends of its fields
};

}  // namespace weir::columnar
