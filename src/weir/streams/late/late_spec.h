// Where the late records of one view, sink or alert go. It is not part of the identity of stored state.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace weir::streams {

struct LateRoute {
  std::string source;
  std::string topic;
  std::string late_topic;
  friend auto operator<=>(const LateRoute&, const LateRoute&) = default;
};

struct LateSpec {
  // The sources with a late topic that the dataflow reads, directly or through views. If there is none, nothing is traced.
  std::set<LateRoute> routes = {};
  // The inputs that lead to those sources. A view has the columns of its key.
  std::map<std::string, std::vector<size_t>> inputs = {};
  // Whether its rows derive from nothing but the source of its only route, so that the late topic may show them.
  bool has_one_source = false;
  friend bool operator==(const LateSpec&, const LateSpec&) = default;
};

}  // namespace weir::streams
