#include "weir/sql/binder/options/bind_options.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/base/topic_name.h"
#include "weir/sql/statement_options.h"
#include "weir/streams/dead_letter.h"
#include "weir/streams/record_format.h"
#include "weir/streams/source/error_policy.h"

namespace weir::sql {
namespace {

// "0:17".
std::optional<streams::RecordPosition> parse_record_position(std::string_view text) {
  const char* const end = text.data() + text.size();
  int32_t partition = -1;
  int64_t offset = -1;
  const char* const colon = std::from_chars(text.data(), end, partition).ptr;
  if (colon == end || *colon != ':' || std::from_chars(colon + 1, end, offset).ptr != end || partition < 0 || offset < 0)
    return std::nullopt;
  return streams::RecordPosition{PartitionIndex(partition), Offset(offset)};
}

Result<void> check_letter_topic(const SourceText& text, Span at, std::string_view option, const std::string& name,
                                const streams::SourceDefinition& source) {
  if (is_topic_name(name) && name != source.topic) return {};
  return text.error_at(
      at, SqlState::kInvalidName, fmt::format("invalid {} topic \"{}\"", option == "late_topic" ? "late" : "dead-letter", name),
      fmt::format(
          "set {} to another topic than the one that is read; a name has at most 249 ASCII letters, digits, '.', '_' and '-'",
          option));
}

}  // namespace

bool is_error_option(const Option& option) { return std::ranges::count(kErrorOptions, option.name.text) > 0; }

Result<void> bind_error_options(const SourceText& text, const std::vector<Option>& options, streams::SourceDefinition& source,
                                Object& object) {
  const auto inapplicable = [&](const Option& option, std::string_view required) {
    return text.error_at(option.name.at, SqlState::kInvalidParameterValue,
                         fmt::format("parameter \"{}\" requires on_error = '{}'", option.name.text, required));
  };
  if (const Option* const late = find_option(options, "late_topic")) {
    WEIR_CHECK(check_letter_topic(text, late->value.at, "late_topic", late->value.text, source));
    object.late_topic = source.late_topic = late->value.text;
  }
  const Option* const on_error = find_option(options, "on_error");
  const Option* const topic = find_option(options, "dead_letter_topic");
  const Option* const skipped = find_option(options, "skip_offsets");
  // Skipping a change event would leave an outdated row.
  const char* const usual = source.format != nullptr && source.format->event_columns ? "stop" : "skip";
  const std::string action = on_error == nullptr ? usual : on_error->value.text;
  if (on_error != nullptr && action != "skip" && action != "dead_letter" && action != "stop")
    return invalid_option_value(text, *on_error, "expected skip, dead_letter or stop");
  if (topic != nullptr && action != "dead_letter") return inapplicable(*topic, "dead_letter");
  if (skipped != nullptr && action != "stop") return inapplicable(*skipped, "stop");
  object.skips_by_default = on_error == nullptr && action == "skip";
  if (action == "skip") return {};
  auto policy = std::make_shared<streams::ErrorPolicy>();
  for (std::string_view rest = skipped == nullptr ? std::string_view() : skipped->value.text; !rest.empty();) {
    const std::optional<streams::RecordPosition> position = parse_record_position(trim(take_part(rest, ','), " \t\r\n"));
    if (!position) return invalid_option_value(text, *skipped, "expected a list of PARTITION:OFFSET, such as '0:17,2:5'");
    policy->skipped.push_back(*position);
  }
  if (action == "dead_letter") {
    policy->action = streams::ErrorPolicy::Action::kDeadLetter;
    policy->dead_letter_topic = topic != nullptr ? topic->value.text : streams::default_dead_letter_topic(source.name);
    const std::string& name = policy->dead_letter_topic;
    WEIR_CHECK(check_letter_topic(text, (topic != nullptr ? topic : on_error)->value.at, "dead_letter_topic", name, source));
    object.dead_letter_topic = name;
  }
  source.on_error = std::move(policy);
  return {};
}

Result<void> check_late_cycle(const SourceText& text, Span at, const Object& object, const Catalog& catalog) {
  if (object.late_topic.empty() && object.dead_letter_topic.empty()) return {};
  std::multimap<std::string_view, const Object*> readers;  // by topic
  for (const auto& [name, other] : catalog.all()) {
    if (name != object.name && other->kind != ObjectKind::kSink) readers.emplace(other->topic, other.get());
  }
  using Visit = std::pair<const Object*, bool>;  // a source, and whether the path to it has a late topic
  std::set<Visit> seen;
  for (std::vector<Visit> open{{&object, false}}; !open.empty();) {
    const auto [source, was_late] = open.back();
    open.pop_back();
    for (const auto& [topic, is_late] : {std::pair(source->late_topic, true), std::pair(source->dead_letter_topic, was_late)}) {
      if (topic.empty()) continue;
      if (is_late && topic == object.topic) {
        return text.error_at(
            at, SqlState::kInvalidObjectDefinition,
            fmt::format("late records would form a cycle: \"{}\" writes the records of \"{}\" back to topic \"{}\"", source->name,
                        object.name, topic),
            "set late_topic or dead_letter_topic to a topic that none of these sources reads");
      }
      for (auto [reader, end] = readers.equal_range(topic); reader != end; ++reader) {
        if (seen.emplace(reader->second, is_late).second) open.emplace_back(reader->second, is_late);
      }
    }
  }
  return {};
}

}  // namespace weir::sql
