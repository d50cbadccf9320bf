#include "weir/engine/catalog/entry_fields.h"

#include <algorithm>
#include <array>

#include "weir/codec/json.h"
#include "weir/codec/json_members.h"

namespace weir::engine {
namespace {

// By FrozenVersion::Cause.
constexpr std::array<std::string_view, 6> kFrozenCauseNames = {"rebuilt",  "dropped",  "from_now_on",
                                                               "narrowed", "reverted", "input"};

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
  if (entry.history != StateHistory()) {
    json.key("history").begin_object().field("built", entry.history.built_us);
    if (entry.history.edited_us != 0) json.field("edited", entry.history.edited_us);
    write_topic_offsets("first", entry.history.first, json);
    write_topic_offsets("lookup_ends", entry.history.lookup_ends, json);
    write_topic_offsets("table_ends", entry.history.table_ends, json);
    json.end_object();
  }
  if (entry.is_continued) json.field("continued", true);
  if (!entry.frozen) return;
  json.key("frozen").begin_object().field("since", entry.frozen->since_us);
  json.field("cause", kFrozenCauseNames[static_cast<size_t>(entry.frozen->cause)]).key("edited").array(entry.frozen->edited);
  write_version_ids("inputs", entry.frozen->inputs, json);
  write_version_ids("awaited", entry.frozen->awaited, json);
  json.end_object();
}

Result<void> parse_version_fields(const codec::JsonValue& object, ObjectEntry& entry) {
  const codec::JsonValue& history = member_or_null(object, "history");
  entry.history = {.built_us = member_or_null(history, "built").whole.value_or(0),
                   .first = parse_topic_offsets(member_or_null(history, "first")),
                   .lookup_ends = parse_topic_offsets(member_or_null(history, "lookup_ends")),
                   .edited_us = member_or_null(history, "edited").whole.value_or(0),
                   .table_ends = parse_topic_offsets(member_or_null(history, "table_ends"))};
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

}  // namespace weir::engine
