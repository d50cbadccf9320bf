// JSON records into columns: each declared column is a field of the record's object.
//
// Owner    one source of a job.
// Rules    A field that is missing or null is NULL. Numbers fit or the record is refused: 2.0 is no integer, 40000 no smallint;
// "12"
//          is no number. numeric keeps the digits as written. Times are ISO 8601 strings; a bare number is refused (its unit
//          would be a guess) unless the source declares a unit. jsonb and text take any value, text a string's characters.
//          numeric(10,2) rounds to two digits, as PostgreSQL, since 129.9 is how many programs write 129.90.
//          A field whose name differs from the column's in capitals only counts for it, unless the column's own is there too:
//          SQL folds userId to userid. Of a field that comes twice the last one counts.
//          Records are UTF-8; a byte order mark and white space around the object are passed over.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/columnar/batch.h"

namespace weir::columnar {

enum class EpochUnit : uint8_t { kNone, kSeconds, kMilliseconds, kMicroseconds };

// A field whose value does not fit the type of its column.
struct FieldError {
  size_t column = 0;
  std::string reason;
};

// A field that is null is NULL, also for jsonb. This field of a record lists the jsonb columns whose null is the JSON value.
inline constexpr std::string_view kJsonNullsField = "_json_nulls";

class JsonReader {
 public:
  // Reads the fields of `schema` whose numbers are below `columns`; the caller fills the others and ends the row. With `wanted`
  // only those columns are read, which is faster; the others are NULL, and what stands in their fields is not checked.
  JsonReader(SchemaPtr schema, size_t columns, EpochUnit unit = EpochUnit::kNone, std::optional<std::vector<size_t>> wanted = {});
  ~JsonReader();

  // Adds one value to each of its columns, or none and an error: kInvalidArgument with the field and the reason.
  // With `unreadable`, a field that does not fit is not an error: it is appended there, and its column gets NULL.
  Result<void> read(std::string_view record, BatchBuilder& into, std::vector<FieldError>* unreadable = nullptr);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace weir::columnar
