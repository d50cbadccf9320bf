#include "weir/sql/binder/options/topic_options.h"

#include <span>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/base/topic_name.h"
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/binder/options/format_options.h"
#include "weir/sql/binder/statement/dataflow_plan.h"
#include "weir/sql/statement_options.h"

namespace weir::sql {

namespace {

constexpr std::string_view kSinkTopicOptions[] = {"topic", "format",           "key",       "partitions", "transactional",
                                                  "ttl",   "allowed_lateness", "on_change", "on_delete"};
constexpr std::string_view kTableTopicOptions[] = {"topic",           "format",          "partitions", kIdleTimeoutOption,
                                                   kOnConflictOption, kPartitionByOption};
constexpr int32_t kPartitionsMax = 100'000;

Result<void> set_topic_option(const SourceText& text, const Option& option, bool is_sink, TopicOptions& into) {
  const std::string& value = option.value.text;
  if (option.name.text == "topic") {
    if (value.empty())
      return invalid_option_value(text, option, "expected a topic name; omit the parameter to use the object's name");
    into.topic = value;
  } else if (option.name.text == "format") {
    into.is_text = value == "text" && is_sink;
    into.format_at = option.value.at;
  } else if (is_sink ? is_format_option(option) || option.name.text == "key" || option.name.text == "on_delete"
                     : option.name.text == kIdleTimeoutOption || option.name.text == kOnConflictOption ||
                           option.name.text == kPartitionByOption) {
    return {};
  } else if (option.name.text == "partitions") {
    const auto partitions = parse_integer<int32_t>(value, {.min = 1, .max = kPartitionsMax});
    if (!partitions) return invalid_option_value(text, option, fmt::format("expected an integer from 1 to {}", kPartitionsMax));
    into.partitions = *partitions;
  } else if (option.name.text == "transactional" && is_sink) {
    into.is_transactional = value == "true";
    if (value != "true" && value != "false") return invalid_option_value(text, option, "expected true or false");
  } else if (option.name.text == "append_only" && !is_sink) {
    if (value != "true" && value != "false") return invalid_option_value(text, option, "expected true or false");
  } else if (option.name.text == "connector" || option.name.text.starts_with("properties.")) {
    return unrecognized_option(text, option, "remove it; rows are always written to the cluster that Weir is connected to");
  } else if (!is_sink || !is_state_option(option)) {
    const auto names = is_sink ? std::span<const std::string_view>(kSinkTopicOptions) : kTableTopicOptions;
    return unrecognized_option(text, option, suggest_names(option.name.text, {names.begin(), names.end()}));
  }
  return {};
}

}  // namespace

Result<TopicOptions> bind_topic_options(const SourceText& text, const Identifier& name, const std::vector<Option>& options,
                                        bool is_sink) {
  TopicOptions result{.topic = name.text};
  Span topic_at = name.at;
  for (const Option& option : options) {
    WEIR_CHECK(reject_repeated_option(text, options, option));
    WEIR_CHECK(set_topic_option(text, option, is_sink, result));
    if (option.name.text == "topic") topic_at = option.value.at;
  }
  if (is_topic_name(result.topic)) return result;
  return text.error_at(
      topic_at, SqlState::kInvalidName, fmt::format("invalid topic name \"{}\"", result.topic),
      "a topic name has at most 249 ASCII letters, digits, '.', '_' and '-'; set one using WITH (topic = '...')");
}

}  // namespace weir::sql
