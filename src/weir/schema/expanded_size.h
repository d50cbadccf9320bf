// Estimates the memory and the work that parsing a schema takes, before they are spent. Pure.
//
// A short text can expand: each declaration repeats the names around it, and many references can name one large schema. The unit
// is a byte of memory, or a step of about the same cost.
#pragma once

#include <cstddef>
#include <string_view>

#include "weir/base/error.h"

namespace weir::schema {

class Schema;

class ExpandedSize {
 public:
  // Errors: kInvalidArgument once the sum exceeds kExpandedBytesMax.
  Result<void> add(size_t bytes);
  // Adds the tree that the JSON document `text` is parsed into.
  Result<void> add_json(std::string_view text);
  size_t bytes() const { return bytes_; }

 private:
  size_t bytes_ = 0;
};

// An upper bound for the number of values in a JSON document.
size_t count_json_values(std::string_view text);

size_t expanded_bytes_of(const Schema& schema);
// The stricter limit for a schema that is not stored yet. Errors: kInvalidArgument.
Result<void> check_new_expanded_size(const Schema& schema);

}  // namespace weir::schema
