#include "weir/streams/job/input/lookup_order.h"

#include <algorithm>

#include "weir/streams/graph.h"

namespace weir::streams {
namespace {

bool input_depends_on(const std::vector<LookupInput>& inputs, size_t from, size_t to) {
  std::set<size_t> reached{from};
  for (std::vector<size_t> next{from}; !next.empty();) {
    const LookupInput& input = inputs[next.back()];
    next.pop_back();
    for (size_t other = 0; other < inputs.size(); ++other) {
      const bool shares_database = std::ranges::find_first_of(input.databases, inputs[other].databases) != input.databases.end();
      if ((shares_database || input.tables.contains(other)) && reached.insert(other).second) next.push_back(other);
    }
  }
  return reached.contains(to);
}

}  // namespace

std::set<InputLookup> input_lookups(const Graph& graph, const InputsByName& below) {
  const auto inputs_below = [&](const std::set<size_t>& leaves) {
    std::set<size_t> inputs;
    for (const size_t leaf : leaves) {
      if (const auto found = below.find(graph.inputs()[leaf]); found != below.end()) inputs.merge(std::set(found->second));
    }
    return inputs;
  };
  std::set<InputLookup> lookups;
  for (const Graph::Lookup& lookup : graph.lookups()) {
    for (const size_t rows : inputs_below(lookup.rows)) {
      for (const size_t table : inputs_below(lookup.tables)) lookups.insert({rows, table});
    }
  }
  return lookups;
}

std::vector<std::set<size_t>> awaited_tables(const std::vector<LookupInput>& inputs) {
  std::vector<std::set<size_t>> awaited(inputs.size());
  for (size_t input = 0; input < inputs.size(); ++input) {
    for (const size_t table : inputs[input].tables) {
      if (!input_depends_on(inputs, table, input)) awaited[input].insert(table);
    }
  }
  return awaited;
}

}  // namespace weir::streams
