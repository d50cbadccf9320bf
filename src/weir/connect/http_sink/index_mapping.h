// The mapping that a sink with format = 'bulk' needs. OpenSearch takes the type of an unmapped field from its first value, and
// cuts off the fractions of later values if that was an integer. Pure.
//
// Input: responses are untrusted.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/batch.h"

namespace weir::connect {

// How the numbers of a column are written.
enum class NumberForm : uint8_t {
  kUnchanged,
  kWithFraction,  // 5.0, so that an index that is created without the mapping, as after a rollover, keeps fractions too
  kOnlyIntegers,  // the field has an integer type
};

struct IndexMapping {
  std::vector<NumberForm> forms;  // by column
  std::string additions = {};     // the body of PUT /INDEX/_mapping; empty if nothing is missing
};

// Whether a column can have a number with a fraction.
bool needs_index_mapping(const columnar::Schema& schema);
// The path of the index, "/products" for "/products/_bulk?pipeline=p". Nullopt if the target names no index.
std::optional<std::string> index_path_of(std::string_view target);
// `current` is the response to GET /INDEX/_mapping, or empty if it is unknown.
IndexMapping plan_index_mapping(const columnar::Schema& schema, std::string_view current);

}  // namespace weir::connect
