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

inline constexpr TimestampMs kSearchedTimeMax = 9'000'000'000'000'000;  // near the end of timestamptz; later ones are infinity

struct FieldValue {
  enum class Kind : uint8_t { kNull, kBoolean, kInteger, kNumber, kFloat, kString, kTimeString, kTimestamp, kObject, kArray };
  Kind kind = Kind::kNull;
  std::string text = {};  // a string has no quotes, and need not be valid UTF-8
};

// The same text for all strings that differ only in case.
std::string fold_case(std::string_view text);

class RecordFields {
 public:
  RecordFields(PartitionIndex partition, const VisitedRecord& visited) : partition_(partition), visited_(visited) {}

  // `path` begins with a field of the value or with a metadata column, such as _key. Nullopt if the record has no such field.
  std::optional<FieldValue> find(std::span<const std::string> path);
  // The values of the headers with this name, or else with this name in another case.
  std::vector<FieldValue> headers(std::string_view name) const;
  // The top-level fields of the value.
  std::vector<std::string> names();
  // Whether the key, the value or a header contains `folded`, a result of fold_case().
  bool contains(std::string_view folded);
  // Why a part that was needed could not be decoded; empty if all could.
  const std::string& error() const { return error_; }

 private:
  struct Decoded {
    std::optional<FieldValue> value;
    const schema::Schema* schema = nullptr;
    std::string_view payload;

    // Gives the field at `path` the numeric type that the schema declares.
    FieldValue typed(FieldValue field, std::span<const std::string> path) const;
  };

  const FieldValue& decoded(std::optional<ByteView> data, Decoded& into);
  std::optional<FieldValue> metadata(std::string_view name);
  const std::string& value_object();

  PartitionIndex partition_;
  const VisitedRecord& visited_;
  Decoded key_;
  Decoded value_;
  std::optional<std::string> object_;  // the value as jsonb; empty if it is not an object
  std::string error_;
};

}  // namespace weir::console
