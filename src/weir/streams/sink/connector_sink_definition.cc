#include "weir/streams/sink/connector_sink_definition.h"

#include <algorithm>

namespace weir::streams {

std::string ConnectorSinkDefinition::protocol_text() const {
  return options.connector.value + " " + std::string(options.value_of("mode") == "append" ? "" : options.value_of("mode"));
}

std::string ConnectorSinkDefinition::location_text() const {
  std::string text;
  if (is_append_only && !stores_progress() && !writes_documents()) return text;
  for (const char* const name : {"url", "table", "catalog", "warehouse"}) text.append(" ").append(options.value_of(name));
  return text;
}

bool ConnectorSinkDefinition::has_same_options(const ConnectorSinkDefinition& other) const {
  const auto is_same = [](const ConnectorOption& a, const ConnectorOption& b) { return a.name == b.name && a.value == b.value; };
  return on_rejection == other.on_rejection && dead_letter_topic == other.dead_letter_topic &&
         std::ranges::equal(options.others, other.options.others, is_same);
}

}  // namespace weir::streams
