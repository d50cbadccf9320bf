// A row as bytes, in two forms: a key, which sorts and compares as bytes as its values do in SQL, and a row, which is compact and
// can be read back. What the tables of streams hold.
//
// Key      NULL sorts last; equal values have equal bytes whatever they look like: 1.0 and 1.00, 0.0 and -0.0, '1 month' and
//          '30 days'. A key is made of values that follow one another; a prefix of columns is a prefix of bytes. That of a jsonb
//          tells equal from unequal only: ask for an ordered key to sort.
// Row      format 1: for each column a byte (0 NULL, 1 value), then the value: fixed width as in memory, or varint length and
// bytes. Errors   kMalformedFile for bytes that are no row of that schema.
#pragma once

#include <span>
#include <string>

#include "weir/base/error.h"
#include "weir/columnar/batch.h"

namespace weir::columnar {

void append_key(std::string& key, const Column& column, uint32_t row);
void append_key(std::string& key, const Value& value);
// The same for ORDER BY: such bytes sort as it says.
struct SortOrder {
  bool is_descending = false;
  bool has_nulls_first = false;
  friend bool operator==(const SortOrder&, const SortOrder&) = default;
};
void append_ordered_key(std::string& key, const Column& column, uint32_t row, SortOrder order);
// Of one text, jsonb or array, smallest first.
void append_ordered_text(std::string& key, std::string_view text, const Type& type);
// Of all columns, or of those named by number.
void append_key(std::string& key, const Batch& batch, uint32_t row);
void append_key(std::string& key, const Batch& batch, uint32_t row, std::span<const size_t> columns);

void append_row(std::string& bytes, const Batch& batch, uint32_t row);
// One cell of a row by itself, and many of one column after one another: what arrays are made of.
void append_cell(std::string& bytes, const Column& column, uint32_t row);
Result<void> read_cells(std::string_view bytes, ColumnBuilder& into);
// The rest of a valid row after its cells of `fields`.
std::string_view skip_cells(std::string_view bytes, std::span<const Field> fields);
// Adds one row of the builder's schema with `weight`.
Result<void> read_row(std::string_view bytes, BatchBuilder& into, int64_t weight = 1);
Result<std::vector<Value>> read_row(std::string_view bytes, const Schema& schema);

}  // namespace weir::columnar
