// The key, the value, the JSON fields and the metadata of one record, as a search reads them. Pure.
//
// Owner: one call of a RecordReader's visitor. Each part is decoded when it is first needed.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "weir/console/record_reader.h"

namespace weir::console {

struct FieldValue {
  enum class Kind : uint8_t { kNull, kBoolean, kNumber, kFloat, kString, kTimeString, kTimestamp, kObject, kArray };
  Kind kind = Kind::kNull;
  std::string text = {};  // a string has no quotes, and need not be valid UTF-8
};

class RecordFields {
 public:
  RecordFields(PartitionIndex partition, const VisitedRecord& visited) : partition_(partition), visited_(visited) {}

  // `path` begins with a field of the value or with a metadata column, such as _key. Nullopt if the record has no such field.
  std::optional<FieldValue> find(std::span<const std::string> path);
  // The top-level fields of the value.
  std::vector<std::string> names();
  // Whether the key, the value or a header contains `lowercase` in any case.
  bool contains(std::string_view lowercase);
  // Why a part that was needed could not be decoded; empty if all could.
  const std::string& error() const { return error_; }

 private:
  const FieldValue& decoded(std::optional<ByteView> data, std::optional<FieldValue>& cache);
  std::optional<FieldValue> metadata(std::string_view name);
  const std::string& value_object();

  PartitionIndex partition_;
  const VisitedRecord& visited_;
  std::optional<FieldValue> key_;
  std::optional<FieldValue> value_;
  std::optional<std::string> object_;  // the value as jsonb; empty if it is not an object
  std::string error_;
};

}  // namespace weir::console
