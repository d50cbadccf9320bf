#include "weir/engine/ddl/copy_guard.h"

#include <algorithm>
#include <set>
#include <string>

#include <fmt/format.h>

#include "weir/engine/catalog/default_topics.h"
#include "weir/engine/catalog/topic_extent.h"
#include "weir/engine/catalog/topic_notes.h"
#include "weir/engine/query_error.h"

namespace weir::engine {
namespace {

using TopicSet = std::set<std::string>;

void add_topics_of(const sql::Object& object, bool with_input, TopicSet& topics) {
  if (with_input || object.kind != sql::ObjectKind::kSource) topics.insert(object.topic);
  topics.insert({object.dead_letter_topic, object.late_topic});
  topics.erase("");
}

// The topics that the objects of `load` begin to write to. A generated name is always new, and is never used again.
TopicSet newly_written_topics(const Objects& before, const Objects& next, const sql::SchemaLoad& load) {
  const auto written_in = [&](const Objects& objects) {
    TopicSet topics;
    for (const ObjectEntry& entry : objects.file.objects) {
      if (entry.load == load) add_topics_of(*objects.catalog.find(entry.name), false, topics);
    }
    return topics;
  };
  const TopicSet old = written_in(before);
  TopicSet topics = written_in(next);
  std::erase_if(topics, [&](const std::string& topic) { return old.contains(topic) || !generated_topic_prefix(topic).empty(); });
  return topics;
}

}  // namespace

Result<void> check_schema_mode(const Objects& before, const sql::SchemaLoad& load) {
  const sql::SchemaLoad other{load.schema, !load.is_live};
  if (std::ranges::find(before.file.objects, other, &ObjectEntry::load) == before.file.objects.end()) return {};
  return fail(query_error(
      SqlState::kObjectNotInPrerequisiteState,
      fmt::format("schema \"{}\" has objects that were loaded {} --live", load.schema, load.is_live ? "without" : "with"),
      load.is_live ? "Omit --live to change the copy, or use another schema."
                   : "Add --live to change them, or load the copy into another schema."));
}

Result<void> check_changed_objects(const Objects& before, const Objects& next, const sql::SchemaLoad& load) {
  if (load.is_live) return {};
  for (const ObjectEntry& entry : before.file.objects) {
    if (entry.load == load || entry.kind == sql::ObjectKind::kSchema) continue;
    const ObjectEntry* const now = next.entry(entry.name);
    if (now != nullptr && now->sql == entry.sql) continue;
    // The caller may not be allowed to know an object of another schema.
    const bool is_inside = entry.name.starts_with(sql::schema_prefix(load.schema));
    return fail(
        query_error(SqlState::kInsufficientPrivilege,
                    fmt::format("an isolated load into schema \"{}\" cannot change {}, which is not part of a copy", load.schema,
                                is_inside ? fmt::format("\"{}\"", entry.name) : "an object of another schema"),
                    "Change it separately, or load the copy into another schema."));
  }
  return {};
}

Task<Result<void>> check_written_topics(EngineContext* context, const Objects* before, const Objects* next,
                                        const sql::SchemaLoad* load) {
  TopicSet of_others;
  for (const ObjectEntry& entry : next->file.objects) {
    if (entry.load != *load) add_topics_of(*next->catalog.find(entry.name), true, of_others);
  }
  const TopicSet topics = newly_written_topics(*before, *next, *load);
  for (const std::string& topic : topics) {
    WEIR_CO_TRY(const TopicExtent extent, co_await read_topic_extent(context, topic));
    const TableTopic note{topic, false, TableTopic::Fact::kOfCopy, "", fmt::format("{}", extent.id)};
    const bool is_of_copy = extent.exists() && find_table_topic(before->file.table_topics, note) != nullptr;
    if (load->is_live && is_of_copy && extent.has_records()) {
      co_return fail(query_error(SqlState::kObjectNotInPrerequisiteState,
                                 fmt::format("topic \"{}\" has the records of a copy that was loaded without --live", topic),
                                 fmt::format("Delete it first: weir topic delete {}", topic)));
    }
    if (!load->is_live && (of_others.contains(topic) || (extent.exists() && !is_of_copy))) {
      co_return fail(query_error(
          SqlState::kInsufficientPrivilege,
          fmt::format("an isolated load into schema \"{}\" cannot write to topic \"{}\", which is in use outside the copy",
                      load->schema, topic),
          "Load the copy into another schema, or delete the topic if nothing needs it."));
    }
  }
  co_return Result<void>();
}

Task<Result<void>> note_topics_of_copies(EngineContext* context, const Objects* before, const Objects* next,
                                         const sql::SchemaLoad* load, std::vector<TableTopic>* notes) {
  const TopicSet topics = newly_written_topics(*before, *next, *load);
  for (const std::string& topic : topics) {
    if (load->is_live) {
      TopicNotes(*notes, topic).erase(TableTopic::Fact::kOfCopy, "");
      continue;
    }
    WEIR_CO_TRY(const TopicExtent extent, co_await read_topic_extent(context, topic));
    TopicNotes(*notes, topic).set(TableTopic::Fact::kOfCopy, "", fmt::format("{}", extent.id));
  }
  co_return Result<void>();
}

}  // namespace weir::engine
