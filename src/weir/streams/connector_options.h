// The WITH options of a source or a sink that has a connector. The binder produces them
// (sql/binder/options/connector_options.cc), and the connector validates them (connect/options.h).
//
// Invariants: names are unique, and no value contains a literal password.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace weir::streams {

struct ConnectorOption {
  std::string name;
  std::string value;      // as written: secret references are not resolved
  uint32_t name_at = 0;   // the byte offset in the text that was prepared
  uint32_t value_at = 0;  // likewise
};

struct ConnectorOptions {
  // Empty if the option is not set.
  std::string_view value_of(std::string_view name) const {
    const auto found = std::ranges::find(others, name, &ConnectorOption::name);
    return found == others.end() ? std::string_view() : found->value;
  }

  ConnectorOption connector;            // connector = 'postgres'
  std::vector<ConnectorOption> others;  // in the order written
  bool trims_captured_chars = false;    // the planner rule of this name
};

}  // namespace weir::streams
