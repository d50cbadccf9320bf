// The name of a plan leaf that reads a source only up to a record timestamp, for AS OF (planner/as_of.h).
//
// Format: the source's name, a NUL byte, which no identifier contains, and the time in microseconds. Each time makes a separate
// input, so one query can read a source at several moments. Such names are never stored.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "weir/base/text.h"

namespace weir::sql {

struct LeafName {
  std::string_view relation;
  std::optional<int64_t> as_of_us;  // nullopt unless the source is replayed
};

inline std::string replayed_source_name(std::string_view source, int64_t as_of_us) {
  return std::string(source) + '\0' + std::to_string(as_of_us);
}

inline LeafName parse_leaf_name(std::string_view name) {
  const size_t end = name.find('\0');
  if (end == std::string_view::npos) return {name, std::nullopt};
  const auto as_of_us = parse_integer<int64_t>(name.substr(end + 1));
  return {as_of_us ? name.substr(0, end) : name, as_of_us};
}

}  // namespace weir::sql
