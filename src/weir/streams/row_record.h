// Rows as records of a topic, both ways: the value is a JSON object with every column, the key tells the row from others. Pure.
//
// Key      one column: its value alone, 17 or Ann or 2026-03-29, as other programs write keys. Several columns: a JSON object
// with
//          them, in the key's order, {"user_id":17,"product":"shoes"}. So is one column that is NULL; no column at all gives {}
// Holds    rows with equal keys give equal bytes, or compaction would keep both: of types whose equal values look different
//          (can_be_key) a table has no key
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "weir/base/error.h"
#include "weir/columnar/batch.h"

namespace weir::streams {

bool can_be_key(const columnar::Type& type);

// Of a row's first columns, as many as `row` has.
std::string record_value(const columnar::Schema& schema, std::span<const columnar::Value> row);
// The same for a table, which must read back what it was given: a JSON null is marked (columnar::kJsonNullsField).
std::string table_record_value(const columnar::Schema& schema, std::span<const columnar::Value> row);
std::string record_key(const columnar::Schema& schema, std::span<const columnar::Value> row, std::span<const size_t> key);

// One JSON object of a record: the fields of its value, then those of its key. None: the record has no value.
// Errors: kInvalidArgument for a key that is none of these columns.
Result<std::string> record_fields(const columnar::Schema& schema, std::span<const size_t> key, std::string_view key_text,
                                  std::optional<std::string_view> value);

}  // namespace weir::streams
