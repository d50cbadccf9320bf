#include "weir/engine/ddl/copy_guard.h"

#include <algorithm>
#include <set>
#include <string>

#include <fmt/format.h>
#include <utility>

#include "weir/engine/catalog/copy_schemas.h"
#include "weir/engine/catalog/default_topics.h"
#include "weir/engine/catalog/required_privileges.h"
#include "weir/engine/catalog/topic_extent.h"
#include "weir/engine/catalog/topic_notes.h"
#include "weir/engine/query_error.h"
#include "weir/sql/endpoint.h"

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

Result<void> check_schema_mode(const Objects& objects, const sql::SchemaLoad& load) {
  const sql::SchemaLoad other{load.schema, !load.is_live};
  if (std::ranges::find(objects.file.objects, other, &ObjectEntry::load) == objects.file.objects.end()) return {};
  return fail(query_error(
      SqlState::kObjectNotInPrerequisiteState,
      fmt::format("schema \"{}\" has objects that were loaded {} --live", load.schema, load.is_live ? "without" : "with"),
      load.is_live ? "Omit --live to change the copy, or use another schema."
                   : "Add --live to change them, or load the copy into another schema."));
}

bool is_outside_copy(const ObjectEntry* entry, const sql::SchemaLoad& load) {
  return entry != nullptr && entry->load != load && entry->kind != sql::ObjectKind::kSchema;
}

// The caller may not be allowed to know an object of another schema.
std::unexpected<Error> outside_copy_error(const std::string& name, const sql::SchemaLoad& load) {
  const bool is_inside = name.starts_with(sql::schema_prefix(load.schema));
  return fail(query_error(SqlState::kInsufficientPrivilege,
                          fmt::format("an isolated load into schema \"{}\" cannot change {}", load.schema,
                                      is_inside ? fmt::format("\"{}\", which is not part of a copy", name)
                                                : "an object of another schema that reads the copy"),
                          "Change that object separately, or load the copy into another schema."));
}

}  // namespace

Result<void> check_load_statements(const Objects& objects, const std::vector<sql::Prepared>& statements,
                                   const sql::SchemaLoad& load) {
  for (const RequiredPrivilege& required : required_privileges(statements, objects.catalog)) {
    if (required.permission == auth::Permission::kRead || required.permission == auth::Permission::kDescribe) continue;
    WEIR_CHECK(check_schema_mode(objects, load));
    if (load.is_live) break;
    if (required.permission != auth::Permission::kCreate && is_outside_copy(objects.entry(required.name), load))
      return outside_copy_error(required.name, load);
  }
  return {};
}

Result<void> check_unit_mode(const std::vector<ObjectEntry>& removed, const std::optional<sql::SchemaLoad>& load) {
  for (const ObjectEntry& entry : removed) {
    if (entry.load == load) continue;
    const std::string flags =
        entry.load ? fmt::format("with --schema {} and {} --live", entry.load->schema, entry.load->is_live ? "with" : "without")
                   : "without --schema";
    return fail(query_error(SqlState::kObjectNotInPrerequisiteState, fmt::format("unit \"{}\" was loaded {}", entry.unit, flags),
                            "Load it in the same way, or drop its objects first."));
  }
  return {};
}

Result<void> check_changed_objects(const Objects& before, const Objects& next, const std::vector<ObjectChange>& changes,
                                   const sql::SchemaLoad& load) {
  WEIR_CHECK(check_schema_mode(next, load));
  if (load.is_live) return {};
  for (const auto& [one, other] : {std::pair(&before, &next), std::pair(&next, &before)}) {
    for (const ObjectEntry& entry : one->file.objects) {
      const ObjectEntry* const same = other->entry(entry.name);
      if (is_outside_copy(&entry, load) && (same == nullptr || same->sql != entry.sql))
        return outside_copy_error(entry.name, load);
    }
  }
  // The views that people make by hand in the schema of a copy may follow it.
  for (const ObjectChange& change : changes) {
    const bool may_follow =
        change.name.starts_with(sql::schema_prefix(load.schema)) || change.action == ObjectChange::Action::kKept;
    if (is_outside_copy(before.entry(change.name), load) && (!may_follow || change.effect != ObjectChange::Effect::kNone))
      return outside_copy_error(change.name, load);
  }
  return {};
}

Result<void> check_endpoint_schemas(const Objects& before, const Objects& next) {
  const CopySchemas copies_before(before.file);
  const CopySchemas copies_next(next.file);
  for (const ObjectEntry& entry : next.file.objects) {
    if (entry.kind != sql::ObjectKind::kEndpoint || is_loaded_as_copy(entry)) continue;
    const ObjectEntry* const old = before.entry(entry.name);
    const bool existed = old != nullptr && old->kind == entry.kind && !is_loaded_as_copy(*old);
    const bool is_among_copies = copies_next.holds(entry);
    if (is_among_copies == (existed && copies_before.holds(*old))) continue;
    const std::string schema = entry.name.substr(0, entry.name.find('.'));
    const auto reject = [](const std::string& message, std::string_view hint) {
      return fail(query_error(SqlState::kObjectNotInPrerequisiteState, message, hint));
    };
    if (!is_among_copies) {
      return reject(fmt::format("endpoint \"{}\" would become live without the copies in schema \"{}\"", entry.name, schema),
                    "Drop the endpoint first, or move it to another schema.");
    }
    if (existed) {
      return reject(fmt::format("schema \"{}\" has the live endpoint \"{}\", so it cannot hold a copy", schema, entry.name),
                    "Load the copy into another schema, or add --live.");
    }
    return reject(fmt::format("schema \"{}\" holds a copy, so it cannot have the live endpoint \"{}\"", schema, entry.name),
                  fmt::format("Create it as part of the copy, with weir sql load --schema {} and a file or -e, "
                              "or use another schema.",
                              schema));
  }
  return {};
}

void omit_publishing_privileges(const std::vector<sql::Prepared>& statements, const std::optional<sql::SchemaLoad>& load,
                                std::vector<RequiredPrivilege>& required) {
  if (!load || load->is_live) return;
  for (const sql::Prepared& one : statements) {
    if (const sql::ObjectPtr made = sql::object_of(one); made != nullptr && made->endpoint != nullptr)
      std::erase(required, RequiredPrivilege{auth::Permission::kAlter, made->name, {}, true});
  }
}

std::vector<RequiredPrivilege> publishing_privileges(const Objects& before, const Objects& renamed) {
  const CopySchemas copies_before(before.file);
  const CopySchemas copies_next(renamed.file);
  std::vector<RequiredPrivilege> required;
  for (size_t i = 0; i < before.file.objects.size(); ++i) {  // renames keep the order
    const ObjectEntry& old = before.file.objects[i];
    const ObjectEntry& entry = renamed.file.objects[i];
    if (entry.kind != sql::ObjectKind::kEndpoint || !copies_before.holds(old) || copies_next.holds(entry)) continue;
    const auto& endpoint = renamed.catalog.find(entry.name)->endpoint;  // null if it is invalid
    if (endpoint == nullptr || endpoint->access == sql::Endpoint::Access::kPublic)
      required.push_back({auth::Permission::kAlter, entry.name, {}, true});
  }
  return required;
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
