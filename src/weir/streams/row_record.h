// Converts between rows and the records of a topic. Performs no I/O.
//
// Format: the value is a JSON object with every column. A single-column key is the bare value (17, Ann, 2026-03-29), as other
// producers write keys. A composite key, or a single-column key that is NULL, is a JSON object in key order:
// {"user_id":17,"product":"shoes"}. A key without columns is {}. When reading, a single-column key may also be an
// object, and keys and values may be wrapped (columnar/json/json_envelope.h). A bytea is base64, in keys and in values.
//
// Invariants: rows with equal keys have identical key bytes, or compaction would keep both. Types whose equal values can print
// differently are therefore not allowed in the key of a table (can_be_key).
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/columnar/batch.h"

namespace weir::streams {

bool can_be_key(const columnar::Type& type);

// Like json_of(), but a bytea is base64, which JSON libraries and Kafka Connect expect.
std::string record_json_of(const columnar::Value& value);
// Encodes the first row.size() columns of `schema`.
std::string record_value(const columnar::Schema& schema, std::span<const columnar::Value> row);
// Like record_value(), but marks JSON nulls (columnar::kJsonNullsField), because a table must read back exactly the values that
// it wrote.
std::string table_record_value(const columnar::Schema& schema, std::span<const columnar::Value> row);
std::string record_key(const columnar::Schema& schema, std::span<const columnar::Value> row, std::span<const size_t> key);

// Writes columns of a batch as a JSON object, with the same result as record_value().
class RecordJson {
 public:
  RecordJson(const columnar::Schema& schema, std::span<const size_t> columns);
  void append(std::string& json, const columnar::Batch& batch, uint32_t row) const;

 private:
  struct Member {
    size_t column;
    std::string prefix;  // the text before the value
  };
  std::vector<Member> members_;
};

// Merges a record into one JSON object: the fields of its value, then those of its key. `value` is nullopt for a tombstone.
// Errors: kInvalidArgument if the key does not match the key columns.
Result<std::string> record_fields(const columnar::Schema& schema, std::span<const size_t> key, std::string_view key_text,
                                  std::optional<std::string_view> value);

}  // namespace weir::streams
