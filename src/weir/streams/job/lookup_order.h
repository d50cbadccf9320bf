// Decides which inputs of a job wait for which others, so that a lookup sees all that was written before its left row. An input
// is a topic or a view of another job. Performs no I/O.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

namespace weir::streams {

struct LookupInput {
  std::set<size_t> tables = {};          // the inputs in which its rows are looked up
  std::set<std::string> databases = {};  // inputs that share a captured database advance together
  friend bool operator==(const LookupInput&, const LookupInput&) = default;
};

// Returns the tables of each input, without those that cannot advance before that input does.
std::vector<std::set<size_t>> awaited_tables(const std::vector<LookupInput>& inputs);

}  // namespace weir::streams
