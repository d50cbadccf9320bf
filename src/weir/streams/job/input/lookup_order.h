// Decides which inputs of a job wait for which others, so that a lookup sees all that was written before its left row. An input
// is a topic or a view of another job. Performs no I/O.
#pragma once

#include <compare>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace weir::streams {

class Graph;

// The inputs below each source and dataflow.
using InputsByName = std::map<std::string, std::set<size_t>>;

// The rows of one input are looked up in another, or in the same.
struct InputLookup {
  size_t rows = 0;
  size_t table = 0;
  friend auto operator<=>(const InputLookup&, const InputLookup&) = default;
};

std::set<InputLookup> input_lookups(const Graph& graph, const InputsByName& below);

struct LookupInput {
  std::set<size_t> tables = {};          // the inputs in which its rows are looked up
  std::set<std::string> databases = {};  // inputs that share a captured database advance together
  friend bool operator==(const LookupInput&, const LookupInput&) = default;
};

// Returns the tables of each input, without those that cannot advance before that input does.
std::vector<std::set<size_t>> awaited_tables(const std::vector<LookupInput>& inputs);

}  // namespace weir::streams
