// Two binary encodings of a row, which the state tables of streams store: a key, whose bytes compare as the values do in SQL, and
// a row, which is compact and can be decoded.
//
// Format:
// - Key (key.cc): the keys of the values, concatenated, so a prefix of the columns is a prefix of the bytes. NULL sorts last.
//   Equal values have equal bytes: 1.0 and 1.00, 0.0 and -0.0, '1 month' and '30 days'. The key of a jsonb value preserves only
//   equality; use an ordered key to sort. For numbers such as 1e40, both depend on the current TimeZoneScope.
// - Row, format 1: one cell per column. A cell is a byte (0 for NULL, 1 for a value), then the value: fixed-width as in memory,
//   or a varint length and the bytes.
//
// Errors: kMalformedFile if the bytes are not a row of the schema.
#pragma once

#include <span>
#include <string>

#include "weir/base/error.h"
#include "weir/columnar/batch.h"

namespace weir::columnar {

void append_key(std::string& key, const Column& column, uint32_t row);
void append_key(std::string& key, const Value& value);
std::string key_at(const Column& column, uint32_t row);
// The direction of an ORDER BY key.
struct SortOrder {
  bool is_descending = false;
  bool has_nulls_first = false;
  bool has_wide_json_numbers = false;  // selects the key format, which is not part of the direction; see key.cc
  friend bool operator==(const SortOrder& a, const SortOrder& b) {
    return a.is_descending == b.is_descending && a.has_nulls_first == b.has_nulls_first;
  }
};
void append_ordered_key(std::string& key, const Column& column, uint32_t row, SortOrder order);
// The ascending ordered key of one text, jsonb or array value, in the format of the current TimeZoneScope.
void append_ordered_text(std::string& key, std::string_view text, const Type& type);
// The key of all columns, or of those with the given indexes.
void append_key(std::string& key, const Batch& batch, uint32_t row);
void append_key(std::string& key, const Batch& batch, uint32_t row, std::span<const size_t> columns);

void append_row(std::string& bytes, const Batch& batch, uint32_t row);
// Encodes one cell, and decodes a sequence of cells of one type. Arrays are stored this way.
void append_cell(std::string& bytes, const Column& column, uint32_t row);
Result<void> read_cells(std::string_view bytes, ColumnBuilder& into);
// Skips the cells of `fields` at the start of a valid row, and returns the remaining bytes.
std::string_view skip_cells(std::string_view bytes, std::span<const Field> fields);
// Decodes one row of the builder's schema and adds it with `weight`.
Result<void> read_row(std::string_view bytes, BatchBuilder& into, int64_t weight = 1);
Result<std::vector<Value>> read_row(std::string_view bytes, const Schema& schema);

}  // namespace weir::columnar
