#include "weir/engine/catalog/entry_fields.h"

#include <algorithm>
#include <array>
#include <utility>

#include "weir/codec/json.h"
#include "weir/codec/json_members.h"

namespace weir::engine {
namespace {

// By FrozenVersion::Cause.
constexpr std::array<std::string_view, 6> kFrozenCauseNames = {"rebuilt",  "dropped",  "from_now_on",
                                                               "narrowed", "reverted", "input"};
// By streams::FormerRows.
constexpr std::array<std::string_view, 3> kFormerRowsNames = {"", "unknown", "irreplaceable"};

void write_topic_offsets(std::string_view key, const std::vector<TopicOffsets>& topics, codec::JsonWriter& json) {
  if (topics.empty()) return;
  json.key(key).begin_array();
  for (const TopicOffsets& one : topics) {
    json.begin_object().field("topic", one.topic).field("id", one.id.text()).key("offsets").array(one.offsets);
    if (one.compacted > 0) json.field("compacted", one.compacted);
    json.end_object();
  }
  json.end_array();
}

std::vector<TopicOffsets> parse_topic_offsets(const codec::JsonValue& list) {
  std::vector<TopicOffsets> topics;
  for (const codec::JsonValue& item : list.items) {
    topics.push_back({member_or_null(item, "topic").text, Uuid::parse(member_or_null(item, "id").text).value_or(Uuid())});
    topics.back().compacted = member_or_null(item, "compacted").whole.value_or(0);
    for (const codec::JsonValue& offset : member_or_null(item, "offsets").items)
      topics.back().offsets.push_back(offset.whole.value_or(0));
  }
  return topics;
}

void write_history(std::string_view key, const StateHistory& history, codec::JsonWriter& json) {
  json.key(key).begin_object().field("built", history.built_us);
  if (history.edited_us != 0) json.field("edited", history.edited_us);
  write_topic_offsets("first", history.first, json);
  write_topic_offsets("lookup_ends", history.lookup_ends, json);
  write_topic_offsets("table_ends", history.table_ends, json);
  json.end_object();
}

StateHistory parse_history(const codec::JsonValue& history) {
  return {.built_us = member_or_null(history, "built").whole.value_or(0),
          .first = parse_topic_offsets(member_or_null(history, "first")),
          .lookup_ends = parse_topic_offsets(member_or_null(history, "lookup_ends")),
          .edited_us = member_or_null(history, "edited").whole.value_or(0),
          .table_ends = parse_topic_offsets(member_or_null(history, "table_ends"))};
}

void write_version_ids(std::string_view key, const VersionIds& ids, codec::JsonWriter& json) {
  if (ids.empty()) return;
  json.key(key).begin_object();
  for (const auto& [name, since_us] : ids) json.field(name, since_us);
  json.end_object();
}

VersionIds parse_version_ids(const codec::JsonValue& object) {
  VersionIds ids;
  for (const auto& field : object.fields) ids[field.name] = field.value.whole.value_or(0);
  return ids;
}

}  // namespace

void write_version_fields(const ObjectEntry& entry, codec::JsonWriter& json) {
  if (entry.history != StateHistory()) write_history("history", entry.history, json);
  if (entry.former_rows != streams::FormerRows::kReplaceable)
    json.field("former_rows", kFormerRowsNames[std::to_underlying(entry.former_rows)]);
  if (entry.is_continued) json.field("continued", true);
  if (!entry.frozen) return;
  json.key("frozen").begin_object().field("since", entry.frozen->since_us);
  json.field("cause", kFrozenCauseNames[static_cast<size_t>(entry.frozen->cause)]).key("edited").array(entry.frozen->edited);
  write_version_ids("inputs", entry.frozen->inputs, json);
  write_version_ids("awaited", entry.frozen->awaited, json);
  json.end_object();
}

Result<void> parse_version_fields(const codec::JsonValue& object, ObjectEntry& entry) {
  entry.history = parse_history(member_or_null(object, "history"));
  const auto* const former_rows = std::ranges::find(kFormerRowsNames, member_or_null(object, "former_rows").text);
  if (former_rows == kFormerRowsNames.end()) return fail(ErrorCode::kMalformedFile, "field \"former_rows\" has an unknown value");
  entry.former_rows = static_cast<streams::FormerRows>(former_rows - kFormerRowsNames.begin());
  entry.is_continued = member_or_null(object, "continued").flag;
  const codec::JsonValue* const frozen = object.field("frozen");
  if (frozen == nullptr) return {};
  const auto* const cause = std::ranges::find(kFrozenCauseNames, member_or_null(*frozen, "cause").text);
  const auto since_us = member_or_null(*frozen, "since").whole;
  if (cause == kFrozenCauseNames.end() || !since_us || entry.job == 0 || entry.recipe.statements.empty())
    return fail(ErrorCode::kMalformedFile, "a frozen version lacks its cause, time, job or statements");
  entry.frozen = {.since_us = *since_us,
                  .cause = static_cast<FrozenVersion::Cause>(cause - kFrozenCauseNames.begin()),
                  .inputs = parse_version_ids(member_or_null(*frozen, "inputs")),
                  .awaited = parse_version_ids(member_or_null(*frozen, "awaited"))};
  for (const codec::JsonValue& name : member_or_null(*frozen, "edited").items) entry.frozen->edited.push_back(name.text);
  return {};
}

std::string former_sinks_text(const std::vector<FormerSink>& sinks) {
  codec::JsonWriter json;
  json.begin_array();
  for (const FormerSink& sink : sinks) {
    json.begin_object().field("target", int64_t{sink.target}).field("location", int64_t{sink.location});
    if (sink.has_older_rows) json.field("older_rows", true);
    json.key("histories").begin_object();
    for (const auto& [name, history] : sink.histories) write_history(name, history, json);
    json.end_object().end_object();
  }
  return json.end_array().take();
}

std::vector<FormerSink> parse_former_sinks(const codec::JsonValue& list) {
  std::vector<FormerSink> sinks;
  for (const codec::JsonValue& item : list.items) {
    FormerSink& sink = sinks.emplace_back(static_cast<uint32_t>(member_or_null(item, "target").whole.value_or(0)),
                                          static_cast<uint32_t>(member_or_null(item, "location").whole.value_or(0)));
    sink.has_older_rows = member_or_null(item, "older_rows").flag;
    for (const auto& field : member_or_null(item, "histories").fields) sink.histories[field.name] = parse_history(field.value);
  }
  return sinks;
}

}  // namespace weir::engine
