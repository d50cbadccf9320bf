// Converts engine values to the JSON of docs/http.md. Times are milliseconds since 1970.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/engine/engine.h"
#include "weir/engine/object_status.h"

namespace weir::console {

// The minimum lag that is reported. A smaller lag is normal, because some records are always in flight.
inline constexpr int64_t kLagMin = 10'000;  // records

// For JsonWriter: an empty string is written as null.
std::optional<std::string_view> null_if_empty(std::string_view text);
// Appends the fields of the JSON object `more` to the nonempty JSON object at the end of `json`.
void append_fields(std::string& json, std::string_view more);
// Formats a schema as [{"name":"user_id","type":"bigint"}].
std::string json_of_columns(const columnar::Schema& schema);
// The size of a row's values of variable length, which determines how long it takes to format.
size_t row_bytes(const std::vector<columnar::Value>& row);
size_t row_bytes(std::span<const alert::Firing> firings);
size_t longest_row_bytes(const engine::ViewRows& found);
// Writes rows as {"user_id":412,"views":148}.
class RowWriter {
 public:
  explicit RowWriter(const columnar::Schema& schema);
  void add(std::string& out, const std::vector<columnar::Value>& row) const;

 private:
  std::vector<std::string> names_;  // quoted, with the colon
};
std::string json_of_row(const std::vector<std::pair<std::string, columnar::Value>>& row);

// An object's state, and the reason why it has stopped (empty if it has not).
std::string_view state_of(const engine::ObjectStatus& object);
std::string reason_of(const engine::ObjectStatus& object);
std::string json_of_connector(const connect::Status& status);
// An array of the warnings that are not acknowledged.
std::string json_of_warnings(const std::vector<engine::Warning>& warnings);

// The rows of the ~firings list.
engine::ViewRows rows_of_firings(std::span<const alert::Firing> firings);

}  // namespace weir::console
