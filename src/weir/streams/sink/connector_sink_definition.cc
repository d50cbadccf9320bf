#include "weir/streams/sink/connector_sink_definition.h"

#include <algorithm>

namespace weir::streams {

std::string ConnectorSinkDefinition::target_text() const {
  std::string text = options.connector.value;
  for (const char* const name : {"url", "table", "catalog", "warehouse", "mode"}) {
    const auto found = std::ranges::find(options.others, name, &ConnectorOption::name);
    const bool is_default = found == options.others.end() || (found->name == "mode" && found->value == "append");
    if (!is_default) text += " " + found->value;
  }
  return text;
}

bool ConnectorSinkDefinition::has_same_options(const ConnectorSinkDefinition& other) const {
  const auto is_same = [](const ConnectorOption& a, const ConnectorOption& b) { return a.name == b.name && a.value == b.value; };
  return on_rejection == other.on_rejection && dead_letter_topic == other.dead_letter_topic &&
         std::ranges::equal(options.others, other.options.others, is_same);
}

}  // namespace weir::streams
