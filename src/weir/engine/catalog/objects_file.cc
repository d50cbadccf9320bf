#include "weir/engine/catalog/objects_file.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "weir/codec/json.h"
#include "weir/codec/json_members.h"
#include "weir/codec/json_writer.h"
#include "weir/engine/catalog/entry_fields.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/statement_rewrite.h"

namespace weir::engine {
namespace {

constexpr uint64_t kVersion = 4;
// By Pause::Cause.
constexpr std::array<std::string_view, 5> kCauseNames = {"user", "memory", "crash", "crash_while_load", "dropped_input"};
// By ResumePosition::Kind.
constexpr std::array<std::string_view, 4> kResumePositionNames = {"earliest", "latest", "timestamp", "offsets"};

Result<std::string> text_field(const codec::JsonValue& object, std::string_view name) {
  const codec::JsonValue* const field = object.field(name);
  if (field == nullptr || field->kind != codec::JsonValue::Kind::kText) {
    return fail(ErrorCode::kMalformedFile, fmt::format("field \"{}\" is missing or is not a string", name));
  }
  return field->text;
}

Result<uint64_t> number_field(const codec::JsonValue& object, std::string_view name) {
  const codec::JsonValue* const field = object.field(name);
  if (field == nullptr || !field->whole || *field->whole < 0) {
    return fail(ErrorCode::kMalformedFile, fmt::format("field \"{}\" is missing or is not a non-negative integer", name));
  }
  return static_cast<uint64_t>(*field->whole);
}

Result<int> planner_field(const codec::JsonValue& object) {
  WEIR_TRY(const uint64_t planner, number_field(object, "planner"));
  return static_cast<int>(std::min<uint64_t>(planner, INT32_MAX));
}

// Writes the recipe as fields of the enclosing object.
void write_recipe(const PlanRecipe& recipe, codec::JsonWriter& json) {
  if (!recipe.statements.empty()) {
    json.key("statements").begin_array();
    for (const StoredStatement& one : recipe.statements) {
      json.begin_object().field("sql", one.sql).field("planner", one.planner);
      write_resolution(one.resolution, json);
      json.end_object();
    }
    json.end_array();
  }
  if (recipe.not_inlined) json.key("not_inlined").array(*recipe.not_inlined);
}

Result<PlanRecipe> parse_recipe(const codec::JsonValue& object) {
  PlanRecipe recipe;
  for (const codec::JsonValue& item : member_or_null(object, "statements").items) {
    StoredStatement& statement = recipe.statements.emplace_back();
    WEIR_TRY(statement.sql, text_field(item, "sql"));
    WEIR_TRY(statement.planner, planner_field(item));
    WEIR_TRY(statement.resolution, parse_resolution(item));
  }
  if (const codec::JsonValue* const names = object.field("not_inlined")) {
    recipe.not_inlined.emplace();
    for (const codec::JsonValue& name : names->items) recipe.not_inlined->push_back(name.text);
  }
  return recipe;
}

Result<Pause> parse_pause(const codec::JsonValue& object) {
  WEIR_TRY(const std::string cause, text_field(object, "cause"));
  const auto* const known = std::ranges::find(kCauseNames, cause);
  if (known == kCauseNames.end()) return fail(ErrorCode::kMalformedFile, fmt::format("unknown pause cause \"{}\"", cause));
  Pause pause{.cause = static_cast<Pause::Cause>(known - kCauseNames.begin()), .reason = {}};
  WEIR_TRY(pause.reason, text_field(object, "reason"));
  WEIR_TRY(pause.bytes, number_field(object, "bytes"));
  pause.needs_rebuild = object.field("needs_rebuild") != nullptr;
  pause.awaits_choice = object.field("awaits_choice") != nullptr;
  return pause;
}

void write_resume(const streams::ResumeRequest& request, codec::JsonWriter& json) {
  json.key("resume").begin_object().field("id", request.id);
  if (request.keeps_rows) json.field("keeps_rows", true);
  if (request.from) {
    json.field("from", kResumePositionNames[static_cast<size_t>(request.from->kind)]).field("since_ms", request.from->since_ms);
    json.key("offsets").begin_array();
    for (const auto& [partition, offset] : request.from->offsets)
      json.begin_object().field("partition", partition).field("offset", offset).end_object();
    json.end_array();
  }
  json.end_object();
}

Result<streams::ResumeRequest> parse_resume(const codec::JsonValue& object) {
  WEIR_TRY(const uint64_t id, number_field(object, "id"));
  streams::ResumeRequest request{.id = static_cast<int64_t>(id), .keeps_rows = object.field("keeps_rows") != nullptr};
  if (object.field("from") == nullptr) return request;
  WEIR_TRY(const std::string from, text_field(object, "from"));
  const auto* const known = std::ranges::find(kResumePositionNames, from);
  if (known == kResumePositionNames.end()) return fail(ErrorCode::kMalformedFile, fmt::format("unknown position \"{}\"", from));
  WEIR_TRY(const uint64_t since_ms, number_field(object, "since_ms"));
  streams::ResumePosition position{.kind = static_cast<streams::ResumePosition::Kind>(known - kResumePositionNames.begin()),
                                   .since_ms = static_cast<int64_t>(since_ms)};
  for (const codec::JsonValue& item : member_or_null(object, "offsets").items) {
    WEIR_TRY(const uint64_t partition, number_field(item, "partition"));
    WEIR_TRY(const uint64_t offset, number_field(item, "offset"));
    position.offsets[static_cast<int32_t>(partition)] = static_cast<int64_t>(offset);
  }
  request.from = std::move(position);
  return request;
}

void write_acknowledgements(const std::vector<WarningAcknowledgement>& acknowledgements, codec::JsonWriter& json) {
  if (acknowledgements.empty()) return;
  json.key("acknowledgements").begin_array();
  for (const WarningAcknowledgement& one : acknowledgements) {
    json.begin_object().field("occurrence", one.occurrence).field("count", one.count).field("built", one.built_us);
    json.field("time", one.time_us).field("user", one.user).end_object();
  }
  json.end_array();
}

Result<void> parse_acknowledgements(const codec::JsonValue& list, std::vector<WarningAcknowledgement>& acknowledgements) {
  for (const codec::JsonValue& item : list.items) {
    WarningAcknowledgement& one = acknowledgements.emplace_back();
    WEIR_TRY(one.occurrence, text_field(item, "occurrence"));
    WEIR_TRY(one.count, number_field(item, "count"));
    WEIR_TRY(one.built_us, number_field(item, "built"));
    WEIR_TRY(one.time_us, number_field(item, "time"));
    WEIR_TRY(one.user, text_field(item, "user"));
  }
  return {};
}

void write_silences(const std::vector<alert::Silence>& silences, codec::JsonWriter& json) {
  if (silences.empty()) return;
  json.key("silences").begin_array();
  for (const alert::Silence& silence : silences) {
    json.begin_object().field("since", silence.since_us).field("until", silence.until_us);
    json.field("user", silence.user).field("comment", silence.comment).key("matches").begin_object();
    for (const auto& [column, values] : silence.matches) json.key(column).array(values);
    json.end_object().end_object();
  }
  json.end_array();
}

Result<std::vector<alert::Silence::Match>> parse_matches(const codec::JsonValue& item) {
  const codec::JsonValue* const object = item.field("matches");
  if (object == nullptr) return fail(ErrorCode::kMalformedFile, "field \"matches\" is missing");
  std::vector<alert::Silence::Match> matches;
  for (const auto& match : object->fields) {
    matches.push_back({match.name, {}});
    for (const codec::JsonValue& value : match.value.items) matches.back().values.push_back(value.text);
  }
  return matches;
}

Result<void> parse_silences(const codec::JsonValue& list, std::vector<alert::Silence>& silences) {
  for (const codec::JsonValue& item : list.items) {
    alert::Silence& silence = silences.emplace_back();
    WEIR_TRY(silence.since_us, number_field(item, "since"));
    WEIR_TRY(silence.until_us, number_field(item, "until"));
    WEIR_TRY(silence.user, text_field(item, "user"));
    WEIR_TRY(silence.comment, text_field(item, "comment"));
    WEIR_TRY(silence.matches, parse_matches(item));
  }
  return {};
}

void write_withdrawals(const std::vector<alert::Withdrawal>& withdrawals, codec::JsonWriter& json) {
  if (withdrawals.empty()) return;
  json.key("withdrawals").begin_array();
  for (const alert::Withdrawal& withdrawal : withdrawals) {
    json.begin_object().field("at", withdrawal.at_us).field("firing", withdrawal.firing).key("matches").begin_object();
    for (const auto& [column, values] : withdrawal.matches) json.key(column).array(values);
    json.end_object().end_object();
  }
  json.end_array();
}

Result<void> parse_withdrawals(const codec::JsonValue& list, std::vector<alert::Withdrawal>& withdrawals) {
  for (const codec::JsonValue& item : list.items) {
    alert::Withdrawal& withdrawal = withdrawals.emplace_back();
    WEIR_TRY(withdrawal.at_us, number_field(item, "at"));
    WEIR_TRY(withdrawal.firing, text_field(item, "firing"));
    WEIR_TRY(withdrawal.matches, parse_matches(item));
  }
  return {};
}

std::string entry_text(const ObjectEntry& entry) {
  codec::JsonWriter json;
  json.begin_object().field("unit", entry.unit).field("name", entry.name);
  json.field("kind", entry.unknown_kind.empty() ? name_of(entry.kind) : entry.unknown_kind).field("sql", entry.sql);
  json.field("job", entry.job).field("since", entry.since_us).field("planner", entry.planner);
  if (!entry.owner.empty()) json.field("owner", entry.owner).field("host", entry.host);
  if (!entry.user.is_zero()) json.field("user", fmt::format("{}", entry.user));
  write_access_fields(entry, json);
  if (!entry.origin.empty()) json.field("origin", entry.origin);
  if (entry.load) json.field(entry.load->is_live ? "live_schema" : "isolated_schema", entry.load->schema);
  write_resolution(entry.resolution, json);
  write_recipe(entry.recipe, json);
  if (entry.previous) {
    json.key("previous").begin_object().field("job", entry.previous->job);
    write_recipe(entry.previous->recipe, json);
    json.end_object();
  }
  if (!entry.comments.empty()) {
    json.key("comments").begin_object();
    for (const auto& [column, text] : entry.comments) json.field(column, text);
    json.end_object();
  }
  write_withdrawals(entry.withdrawals, json);
  write_silences(entry.silences, json);
  if (entry.message_tag != 0) json.field("message_tag", entry.message_tag);
  write_version_fields(entry, json);
  write_acknowledgements(entry.acknowledgements, json);
  if (entry.has_lost_state) json.field("lost_state", true);
  if (entry.resent_us != 0) json.field("resent", entry.resent_us);
  if (entry.resume) write_resume(*entry.resume, json);
  if (entry.pause) {
    json.key("pause").begin_object().field("cause", kCauseNames[static_cast<size_t>(entry.pause->cause)]);
    if (entry.pause->needs_rebuild) json.field("needs_rebuild", true);
    if (entry.pause->awaits_choice) json.field("awaits_choice", true);
    json.field("reason", entry.pause->reason).field("bytes", entry.pause->bytes).end_object();
  }
  return json.end_object().take();
}

// The elements of `cache` before `position` are those of the preceding entries.
const std::string& cached_entry_text(const ObjectEntry& entry, size_t position, EntryTexts& cache) {
  const auto first = cache.begin() + static_cast<ptrdiff_t>(position);
  if (first != cache.end() && (*first)->first == entry) return (*first)->second;
  auto at = std::find_if(first, cache.end(), [&](const auto& one) { return one->first.name == entry.name; });
  at = at == cache.end() ? cache.insert(first, nullptr) : cache.erase(first, at);
  if (*at == nullptr || (*at)->first != entry)
    *at = std::make_unique<std::pair<ObjectEntry, std::string>>(entry, entry_text(entry));
  return (*at)->second;
}

// The fields that version 2 added.
Result<void> parse_plan_fields(const codec::JsonValue& object, ObjectEntry& entry) {
  WEIR_TRY(entry.planner, planner_field(object));
  WEIR_TRY(entry.recipe, parse_recipe(object));
  WEIR_TRY(entry.resolution, parse_resolution(object));
  if (object.field("origin") != nullptr) {
    WEIR_TRY(entry.origin, text_field(object, "origin"));
  }
  for (const bool is_live : {false, true}) {
    if (const codec::JsonValue* const schema = object.field(is_live ? "live_schema" : "isolated_schema"))
      entry.load = sql::SchemaLoad{schema->text, is_live};
  }
  if (const codec::JsonValue* const previous = object.field("previous")) {
    entry.previous.emplace();
    WEIR_TRY(entry.previous->job, number_field(*previous, "job"));
    WEIR_TRY(entry.previous->recipe, parse_recipe(*previous));
  }
  for (const auto& comment : member_or_null(object, "comments").fields) entry.comments[comment.name] = comment.value.text;
  WEIR_CHECK(parse_withdrawals(member_or_null(object, "withdrawals"), entry.withdrawals));
  WEIR_CHECK(parse_silences(member_or_null(object, "silences"), entry.silences));
  if (object.field("message_tag") != nullptr) {
    WEIR_TRY(entry.message_tag, number_field(object, "message_tag"));
  }
  if (object.field("resent") != nullptr) {
    WEIR_TRY(entry.resent_us, number_field(object, "resent"));
  }
  entry.has_lost_state = object.field("lost_state") != nullptr;
  if (const codec::JsonValue* const resume = object.field("resume")) {
    WEIR_TRY(entry.resume, parse_resume(*resume));
  }
  if (const codec::JsonValue* const pause = object.field("pause")) {
    WEIR_TRY(entry.pause, parse_pause(*pause));
  }
  WEIR_CHECK(parse_acknowledgements(member_or_null(object, "acknowledgements"), entry.acknowledgements));
  parse_access_fields(object, entry);
  return parse_version_fields(object, entry);
}

Result<ObjectEntry> parse_entry(const codec::JsonValue& object, uint64_t version) {
  ObjectEntry entry;
  WEIR_TRY(entry.unit, text_field(object, "unit"));
  WEIR_TRY(entry.name, text_field(object, "name"));
  WEIR_TRY(const std::string kind, text_field(object, "kind"));
  entry.kind = sql::parse_object_kind(kind).value_or(sql::ObjectKind::kSource);
  if (name_of(entry.kind) != kind) entry.unknown_kind = kind;
  WEIR_TRY(entry.sql, text_field(object, "sql"));
  WEIR_TRY(entry.job, number_field(object, "job"));
  WEIR_TRY(entry.since_us, number_field(object, "since"));
  if (object.field("owner") != nullptr) {
    WEIR_TRY(entry.owner, text_field(object, "owner"));
    WEIR_TRY(entry.host, text_field(object, "host"));
  }
  if (object.field("user") != nullptr) {
    WEIR_TRY(const std::string user, text_field(object, "user"));
    const std::optional<Uuid> id = Uuid::parse(user);
    if (!id) return fail(ErrorCode::kMalformedFile, fmt::format("invalid user ID \"{}\"", user));
    entry.user = *id;
  }
  if (version >= 2) WEIR_CHECK(parse_plan_fields(object, entry));
  return entry;
}

// The facts that have a column and a value.
constexpr std::pair<TableTopic::Fact, std::string_view> kTopicFactNames[] = {
    {TableTopic::Fact::kMissingValue, "missing"},  {TableTopic::Fact::kTopicId, "id"},
    {TableTopic::Fact::kDefinition, "table"},      {TableTopic::Fact::kReplaceable, "replaceable"},
    {TableTopic::Fact::kOmittedColumn, "omitted"}, {TableTopic::Fact::kDroppedField, "dropped"},
    {TableTopic::Fact::kMovedFrom, "moved"},       {TableTopic::Fact::kOfCopy, "copy"},
    {TableTopic::Fact::kFormerOutput, "output"}};

// A note is stored as a name with a space, which no topic has, so release 0.3.0 keeps and ignores it.
std::string stored_table_topic_name(const TableTopic& entry) {
  if (entry.fact == TableTopic::Fact::kCreated) return entry.name;
  if (entry.fact == TableTopic::Fact::kTruncated) return entry.name + " truncated";
  for (const auto& [fact, word] : kTopicFactNames) {
    if (fact == entry.fact)
      return fmt::format("{} {} {} {}", entry.name, word, sql::print_quoted_name(entry.column), sql::print_string(entry.value));
  }
  return entry.name + ' ' + entry.value;
}

// Removes `text` up to the end of its first quoted part, and returns the content of that part.
std::string take_quoted_note_part(std::string_view& text, char quote) {
  std::string content;
  size_t at = std::min(text.find(quote), text.size()) + 1;
  for (; at < text.size(); ++at) {
    if (text[at] == quote && (++at == text.size() || text[at] != quote)) break;
    content += text[at];
  }
  text.remove_prefix(std::min(at, text.size()));
  return content;
}

// The inverse of stored_table_topic_name().
TableTopic parse_table_topic_name(const std::string& stored) {
  const size_t space = stored.find(' ');
  if (space == std::string::npos) return {stored};
  TableTopic entry{.name = stored.substr(0, space), .fact = TableTopic::Fact::kTruncated};
  if (stored_table_topic_name(entry) == stored) return entry;
  std::string_view rest = stored;
  entry.column = take_quoted_note_part(rest, '"');
  entry.value = take_quoted_note_part(rest, '\'');
  for (const auto& [fact, word] : kTopicFactNames) {
    entry.fact = fact;
    if (stored_table_topic_name(entry) == stored) return entry;
  }
  return {.name = entry.name, .fact = TableTopic::Fact::kUnknown, .value = stored.substr(space + 1)};
}

// In version 1 an alert recomputes every view that it reads, and a view or a sink every view of another job.
void convert_version_1(ObjectsFile& file) {
  for (auto entry = file.objects.begin(); entry != file.objects.end(); ++entry) {
    if (entry->job == 0) continue;
    entry->recipe.not_inlined.emplace();
    for (auto earlier = file.objects.begin(); earlier != entry && entry->kind != sql::ObjectKind::kAlert; ++earlier) {
      if (earlier->job == entry->job) entry->recipe.not_inlined->push_back(earlier->name);
    }
  }
}

}  // namespace

const TableTopic* find_table_topic(const std::vector<TableTopic>& entries, const TableTopic& wanted) {
  const auto found = std::ranges::find_if(entries, [&](const TableTopic& one) {
    return one.name == wanted.name && one.fact == wanted.fact && one.column == wanted.column && one.value == wanted.value;
  });
  return found == entries.end() ? nullptr : &*found;
}

// One object per line, which JsonWriter cannot produce.
std::string text_of(const ObjectsFile& file, EntryTexts* cache) {
  std::string text = fmt::format(R"({{"version":{},"next_job":{},"objects":[)", kVersion, file.next_job);
  for (size_t i = 0; i < file.objects.size(); ++i) {
    text += i == 0 ? "\n" : ",\n";
    if (cache != nullptr)
      text += cached_entry_text(file.objects[i], i, *cache);
    else
      text += entry_text(file.objects[i]);
  }
  if (cache != nullptr) cache->resize(file.objects.size());
  for (size_t i = 0; i < file.saved.size(); ++i) text += (i == 0 ? "\n],\"saved\":[\n" : ",\n") + entry_text(file.saved[i]);
  text += "\n]";
  if (!file.table_topics.empty()) {
    codec::JsonWriter json;
    json.begin_array();
    for (const TableTopic& topic : file.table_topics)
      json.begin_object().field("name", stored_table_topic_name(topic)).field("generated", topic.is_generated).end_object();
    text += ",\"table_topics\":" + json.end_array().take();
  }
  if (!file.former_sinks.empty()) text += ",\"former_sinks\":" + former_sinks_text(file.former_sinks);
  text += "}\n";
  return text;
}

Result<void> check_planner_version(int planner) {
  if (planner >= sql::kFirstPlannerVersion && planner <= sql::kPlannerVersion) return {};
  return fail(
      ErrorCode::kUnsupportedVersion,
      fmt::format("unsupported planner version {}; this release supports versions up to {}", planner, sql::kPlannerVersion));
}

Result<void> check_planner_versions(const ObjectsFile& file) {
  for (const ObjectEntry& entry : file.objects) {
    WEIR_CHECK(check_planner_version(entry.planner));
    for (const StoredStatement& one : entry.recipe.statements) WEIR_CHECK(check_planner_version(one.planner));
    if (!entry.previous) continue;
    for (const StoredStatement& one : entry.previous->recipe.statements) WEIR_CHECK(check_planner_version(one.planner));
  }
  return {};
}

Result<ObjectsFile> parse_objects_file(std::string_view text) {
  const Result<codec::JsonValue> parsed = codec::parse_json(text);
  if (!parsed) return fail(ErrorCode::kMalformedFile, parsed.error().message());
  WEIR_TRY(ObjectsFile file, parse_objects(*parsed));
  WEIR_CHECK(check_planner_versions(file));
  return file;
}

Result<ObjectsFile> parse_objects(const codec::JsonValue& json) {
  WEIR_TRY(const uint64_t version, number_field(json, "version"));
  if (version < 1 || version > kVersion || version == kCatalogVersion) {
    return fail(ErrorCode::kUnsupportedVersion,
                fmt::format("unsupported file version {}; this release reads versions up to {}", version, kVersion));
  }
  ObjectsFile file;
  WEIR_TRY(file.next_job, number_field(json, "next_job"));
  const codec::JsonValue* const objects = json.field("objects");
  if (objects == nullptr || objects->kind != codec::JsonValue::Kind::kArray)
    return fail(ErrorCode::kMalformedFile, "field \"objects\" is missing or is not an array");
  for (const codec::JsonValue& object : objects->items) {
    WEIR_TRY(file.objects.emplace_back(), parse_entry(object, version));
  }
  for (const codec::JsonValue& object : member_or_null(json, "saved").items) {
    WEIR_TRY(file.saved.emplace_back(), parse_entry(object, version));
    if (!file.saved.back().is_saved()) return fail(ErrorCode::kMalformedFile, "a saved version is not frozen");
  }
  for (const codec::JsonValue& item : member_or_null(json, "table_topics").items) {
    WEIR_TRY(const std::string name, text_field(item, "name"));
    TableTopic& topic = file.table_topics.emplace_back(parse_table_topic_name(name));
    topic.is_generated = member_or_null(item, "generated").flag;
  }
  file.former_sinks = parse_former_sinks(member_or_null(json, "former_sinks"));
  if (version == 1) convert_version_1(file);
  return file;
}

bool is_catalog_copy(std::string_view text) { return text.starts_with(fmt::format(R"({{"version":{},)", kCatalogVersion)); }

}  // namespace weir::engine
