#include "weir/mqtt/topic_mapping.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/base/topic_name.h"
#include "weir/base/weir_topics.h"

namespace weir::mqtt {
namespace {

// MQTT 5, section 4.7.1.
bool is_topic_filter(std::string_view filter) {
  for (size_t i = 0; i < filter.size(); ++i) {
    if (filter[i] != '+' && filter[i] != '#') continue;
    if (i > 0 && filter[i - 1] != '/') return false;
    if (i + 1 < filter.size() && (filter[i] == '#' || filter[i + 1] != '/')) return false;
  }
  return !filter.empty();
}

bool matches_topic_filter(std::string_view name, std::string_view filter) {
  if (name.starts_with('$') && !filter.starts_with('$')) return false;
  for (; !filter.empty(); filter.remove_prefix(1)) {
    if (filter == "#" || (filter == "/#" && name.empty())) return true;
    if (filter.front() != '+' && !name.starts_with(filter.front())) return false;
    name.remove_prefix(filter.front() == '+' ? std::min(name.find('/'), name.size()) : 1);
  }
  return name.empty();
}

}  // namespace

Result<TopicMapping> TopicMapping::parse(std::string_view text) {
  TopicMapping mapping;
  while (!trim(text).empty()) {
    const std::string_view rule = text.substr(0, text.find(','));
    text.remove_prefix(std::min(rule.size() + 1, text.size()));
    const auto invalid = [&](std::string_view hint) {
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("invalid rule \"{}\" in weir.mqtt.topic.mapping: {}", trim(rule), hint));
    };
    const size_t equals = rule.rfind('=');
    if (equals == std::string_view::npos) return invalid("expected FILTER=TOPIC, such as +/temp=temperatures");
    const std::string_view filter = trim(rule.substr(0, equals));
    const std::string_view topic = trim(rule.substr(equals + 1));
    if (!is_topic_filter(filter)) return invalid("expected an MQTT topic filter, in which + is a whole level and # the last one");
    if (filter.starts_with("$SYS/")) return invalid("messages under $SYS/ are not stored");
    if (!is_topic_name(topic)) return invalid(R"(expected a topic name of 1 to 249 letters, digits, ".", "_" and "-")");
    if (!topic_rules(topic).is_open_to_mqtt) return invalid("MQTT clients cannot write to an internal topic");
    mapping.rules_.push_back({std::string(filter), std::string(topic)});
  }
  return mapping;
}

TopicMapping::Target TopicMapping::target_of(std::string_view name) const {
  for (const Rule& rule : rules_)
    if (matches_topic_filter(name, rule.filter)) return {rule.topic, name};
  if (name.starts_with('/')) name.remove_prefix(1);
  const size_t slash = name.find('/');
  if (slash == std::string_view::npos) return {name, std::nullopt};
  return {name.substr(0, slash), name.substr(slash + 1)};
}

}  // namespace weir::mqtt
