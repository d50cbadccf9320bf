#include "weir/engine/catalog/required_privileges.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/engine/catalog/default_topics.h"
#include "weir/engine/catalog/definitions.h"
#include "weir/engine/catalog/objects_file.h"
#include "weir/registry/call.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/conflict_action.h"
#include "weir/sql/endpoint.h"
#include "weir/sql/function_name.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/replayed_source.h"
#include "weir/sql/statement_rewrite.h"
#include "weir/sql/system_views.h"
#include "weir/sql/table_alteration.h"
#include "weir/streams/encode/row_encoder.h"
#include "weir/streams/record_format.h"

namespace weir::engine {
namespace {

using auth::Permission;
using sql::ObjectKind;

// Only an ACL for all topics matches this name.
constexpr std::string_view kEveryAlert = "*";

std::string_view verb_of(Permission permission) {
  switch (permission) {
    case Permission::kDescribe: return "describe";
    case Permission::kRead: return "read";
    case Permission::kWrite: return "write";
    case Permission::kCreate: return "create";
    case Permission::kDelete: return "delete";
    case Permission::kAlter: return "alter";
    case Permission::kDescribeConfigs: return "describe_configs";
    case Permission::kAlterConfigs: return "alter_configs";
  }
  WEIR_UNREACHABLE(static_cast<int>(permission));
}

// Empty unless a privilege of SQL confers it.
std::string grant_clause(const RequiredPrivilege& privilege) {
  if (privilege.is_for_history) return fmt::format("SELECT ON {}{}", sql::kTopicsSchema, sql::print_quoted_name(privilege.name));
  if (privilege.object != privilege.name) return "";
  const bool is_function = sql::without_parameter_types(privilege.name) != privilege.name;
  if (privilege.permission == Permission::kRead) return (is_function ? "EXECUTE ON FUNCTION " : "SELECT ON ") + privilege.name;
  if (privilege.permission != Permission::kWrite) return "";
  return fmt::format("{} ON {}", ascii_upper(name_of(privilege.change)), privilege.name);
}

// The suffix with the statement or the command that grants the privilege. Empty if a name would need quoting in a shell.
std::string remedy(const auth::Principal& principal, const RequiredPrivilege& privilege) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-@";
  const auto is_word = [&](std::string_view text) { return text.find_first_not_of(kPlain) == std::string_view::npos; };
  const std::string name(sql::without_parameter_types(privilege.name));
  if (principal.type != auth::kUser || !is_word(principal.name) || !is_word(name)) return "";
  if (privilege.is_on_cluster)
    return fmt::format("; to grant the permission, run: weir acl allow {} {} cluster", principal.name,
                       verb_of(privilege.permission));
  if (const std::string clause = grant_clause(privilege); !clause.empty())
    return fmt::format("; to grant the permission, run: GRANT {} TO USER {}", clause, sql::print_quoted_name(principal.name));
  // A generated name differs in each attempt, and the name of a schema is the prefix of its objects.
  const std::string_view prefix = name.ends_with('.') ? std::string_view(name) : generated_topic_prefix(privilege.name);
  return fmt::format("; to grant the permission, run: weir acl allow {} {} topic {}", principal.name,
                     verb_of(privilege.permission), prefix.empty() ? name : fmt::format("'{}*'", prefix));
}

bool is_backed_by_topic(const sql::Object& object) {
  const bool has_tables = object.source_connector != nullptr && object.plan == nullptr;
  return (object.kind == ObjectKind::kSource && !has_tables) || object.kind == ObjectKind::kTable;
}

bool is_index_of_one_of(const sql::ObjectPtr& object, const std::vector<std::string>& views) {
  return object != nullptr && object->kind == ObjectKind::kIndex && !object->reads.empty() &&
         std::ranges::find(views, object->reads.front()) != views.end();
}

Names source_relations_of(const streams::PlanNode& plan) {
  Names names;
  visit_steps_once(plan, [&](const streams::PlanNode& step) {
    if (step.kind == streams::PlanNode::Kind::kSource) names.emplace(sql::parse_leaf_name(step.name).relation);
  });
  return names;
}

// The sources that the plan reads as of an earlier time.
Names relations_with_history(const streams::PlanNode& plan) {
  Names names;
  visit_steps_once(plan, [&](const streams::PlanNode& step) {
    if (const sql::LeafName leaf = sql::parse_leaf_name(step.name); leaf.as_of_us) names.emplace(leaf.relation);
    if (step.temporal && step.temporal->kind == streams::TemporalMatch::Kind::kVersion)
      names.merge(source_relations_of(*step.inputs[1]));
  });
  return names;
}

bool has_upsert(const streams::PlanNode& plan) {
  return plan.kind == streams::PlanNode::Kind::kUpsert ||
         std::ranges::any_of(plan.inputs, [](const streams::PlanPtr& input) { return has_upsert(*input); });
}

// Null unless the statement runs an ad hoc query.
streams::PlanPtr query_plan_of(const sql::Prepared& statement) {
  if (const auto* const query = std::get_if<sql::SelectRows>(&statement.what)) return query->plan;
  if (const auto* const analyzed = std::get_if<sql::AnalyzeQuery>(&statement.what)) return analyzed->query.plan;
  if (const auto* const subscription = std::get_if<sql::Subscribe>(&statement.what)) return subscription->plan;
  const auto* const rows = std::get_if<sql::InsertRows>(&statement.what);
  return rows != nullptr && rows->query ? rows->query->plan : nullptr;
}

sql::Privilege privilege_of(const sql::InsertRows& rows) {
  if (rows.is_truncate) return sql::Privilege::kTruncate;
  if (rows.kind == sql::InsertRows::Kind::kDelete) return sql::Privilege::kDelete;
  return rows.kind == sql::InsertRows::Kind::kUpdate ? sql::Privilege::kUpdate : sql::Privilege::kInsert;
}

// A list of privileges without duplicates.
class PrivilegeList {
 public:
  explicit PrivilegeList(const sql::Catalog& catalog) : catalog_(catalog) {}

  void add(RequiredPrivilege privilege) {
    if (privilege.via_object == privilege.name) privilege.via_object.clear();
    if (!std::ranges::contains(required_, privilege)) required_.push_back(std::move(privilege));
  }
  // On an object.
  void add(Permission permission, const std::string& name, const std::string& via_object = {}) {
    add({.permission = permission, .name = name, .via_object = via_object, .object = name});
  }
  // On a topic, for which no privilege of an object suffices.
  void add_topic(Permission permission, const std::string& topic, const std::string& via_object = {}) {
    add({permission, topic, via_object});
  }
  void add_topic_of(Permission permission, const sql::Object& relation, const std::string& via_object = {}) {
    add({.permission = permission, .name = relation.topic, .via_object = via_object, .object = relation.name});
  }
  void add_cluster(Permission permission, const std::string& name, const std::string& via_object = {}) {
    add({.permission = permission, .name = name, .via_object = via_object, .is_on_cluster = true});
  }

  void read(const std::vector<std::string>& names, const std::string& via_object = {}) {
    for (const std::string& name : names) {
      const sql::ObjectPtr object = catalog_.find(name);
      // The catalog lacks the topics that stored queries name.
      if (name.starts_with(sql::kTopicsSchema)) {
        add_topic(Permission::kRead, object != nullptr ? object->topic : name.substr(sql::kTopicsSchema.size()), via_object);
        continue;
      }
      if (sql::is_system_view(catalog_, name) && !sql::is_firing_view(name)) add_cluster(Permission::kDescribe, name, via_object);
      if (object == nullptr || object->kind == ObjectKind::kSystemTable) continue;
      const std::string& from = via_object.empty() ? name : via_object;
      add(Permission::kRead, name, from);
      if (is_backed_by_topic(*object)) add_topic_of(Permission::kRead, *object, from);
      // Each plain view and function is expanded only once.
      if ((object->kind == ObjectKind::kView || object->kind == ObjectKind::kFunction) && followed_.insert(name).second)
        read(object->reads, from);
    }
  }

  // Like read(), and adds everything that the relations are computed from.
  void read_history(const std::vector<std::string>& names, const std::string& via_object = {}) {
    read(names, via_object);
    for (const std::string& name : names) {
      const sql::ObjectPtr object = catalog_.find(name);
      if (object != nullptr && !is_backed_by_topic(*object) && replayed_.insert(name).second)
        read_history(object->reads, via_object.empty() ? name : via_object);
      add_earlier_rows(name);
    }
  }

  // Call these after read(), so that an error names no hidden topic.
  void add_earlier_rows(const std::string& name) {
    const sql::ObjectPtr relation = catalog_.find(name);
    if (relation == nullptr || !is_backed_by_topic(*relation) || relation->plan == nullptr) return;
    if (name.starts_with(sql::kTopicsSchema) || sql::is_append_only(*relation->plan, catalog_)) return;
    add({.permission = Permission::kRead, .name = relation->topic, .is_for_history = true});
  }
  void add_earlier_rows(const streams::PlanPtr& plan) {
    for (const std::string& name : plan == nullptr ? Names() : relations_with_history(*plan)) add_earlier_rows(name);
  }
  // A job omits the superseded records of a key. Without a key it replays all changes.
  void add_replayed_rows(const sql::Object& object) {
    if (object.logical_plan == nullptr) return;
    add_earlier_rows(object.logical_plan);
    for (const std::string& name : source_relations_of(*object.logical_plan)) add_keyless_changes(name);
  }
  void add_keyless_changes(const std::string& name) {
    const sql::ObjectPtr source = catalog_.find(name);
    if (source != nullptr && source->plan != nullptr && !has_upsert(*source->plan)) add_earlier_rows(name);
  }

  // Adds the relations and topics that the object's definition names. Errors may name them: an owner can read the definition.
  void add_dependencies(const sql::Object& object) {
    if (object.endpoint != nullptr) {
      for (const RequiredPrivilege& one : required_privileges({*object.endpoint->statement}, catalog_)) add(one);
      return;
    }
    read(object.reads);
    add_replayed_rows(object);
    add_stored_firings(object);
    add_source_topics(object);
    if (object.kind == ObjectKind::kSink && !object.topic.empty()) add_topic(Permission::kWrite, object.topic);
    add_dead_letters(object);
  }

  // For a caller who may be unable to read the definition of `object`, so errors name only that.
  void add_hidden(std::vector<RequiredPrivilege> privileges, const std::string& object) {
    for (RequiredPrivilege& one : privileges) {
      one.via_object = object;
      one.is_for_history = false;
      add(std::move(one));
    }
  }

  // A query gets only the firings that its user may read. A job gets those of all alerts, including future ones.
  void add_stored_firings(const sql::Object& object) {
    const bool has_job =
        object.kind == ObjectKind::kMaterializedView || object.kind == ObjectKind::kSink || object.kind == ObjectKind::kAlert;
    if (!has_job || !sql::reads_firings(catalog_, object.reads, sql::ReadDepth::kInlined)) return;
    add_topic(Permission::kRead, std::string(kEveryAlert));
    for (const auto& [name, other] : catalog_.all()) {
      if (other->kind == ObjectKind::kAlert) add(Permission::kRead, name, object.name);
    }
  }

  void add_source_topics(const sql::Object& object) {
    if (object.kind != ObjectKind::kSource) return;
    const bool copies_records = !object.dead_letter_topic.empty() || !object.late_topic.empty();  // see add_dead_letters()
    if (is_backed_by_topic(object) && !copies_records) add_topic_of(Permission::kRead, object);
    if (object.source_connector == nullptr) return;
    if (is_backed_by_topic(object)) add_topic(Permission::kWrite, object.topic);
    for (const auto& [name, table] : catalog_.all()) {
      if (table->parent == object.name) add_topic(Permission::kWrite, table->topic);
    }
  }

  // Dead letters are copies of the records, so the owner of a table or a source must also be allowed to read them.
  void add_dead_letters(const sql::Object& object) {
    for (const std::string& topic : {object.dead_letter_topic, object.late_topic}) {
      if (topic.empty()) continue;
      if (is_backed_by_topic(object)) add_topic(Permission::kRead, object.topic);
      add_topic(Permission::kWrite, topic);
    }
  }

  // An external registry checks its own permissions.
  void add_subjects(const streams::SinkDefinition& sink) {
    if (sink.encoder == nullptr || !sink.encoder->format().registry.url.empty()) return;
    for (const streams::SubjectSchema* const part : {&sink.encoder->key_schema(), &sink.encoder->value_schema()}) {
      if (part->schema != nullptr) add_topic(Permission::kWrite, std::string(registry::topic_of_subject(part->subject)));
    }
  }

  void write(const sql::Object& table, sql::Privilege change) {
    for (RequiredPrivilege& one : write_privileges(table, change)) add(std::move(one));
  }

  void copy(const sql::Object& from, const sql::Object& to) {
    add(Permission::kRead, from.name);
    add_topic_of(Permission::kRead, from, from.name);
    write(from, sql::Privilege::kUpdate);
    write(to, sql::Privilege::kUpdate);
  }

  std::vector<RequiredPrivilege> take() { return std::move(required_); }

 private:
  const sql::Catalog& catalog_;
  std::vector<RequiredPrivilege> required_;
  std::set<std::string> followed_;
  std::set<std::string> replayed_;
};

}  // namespace

std::vector<RequiredPrivilege> required_privileges(const std::vector<sql::Prepared>& prepared, const sql::Catalog& before) {
  sql::Catalog all = before;
  for (const sql::Prepared& one : prepared) {
    if (const sql::ObjectPtr made = sql::object_of(one); made != nullptr && !one.is_skipped) all.add(made);
  }
  PrivilegeList required(all);
  for (const sql::Prepared& one : prepared) {
    if (const auto* const altered = std::get_if<sql::CreateSource>(&one.what);
        altered != nullptr && altered->alteration != nullptr) {
      required.add(Permission::kAlter, altered->object->name);
      if (altered->alteration->copies_rows()) required.copy(*altered->alteration->before, *altered->object);
    } else if (const sql::ObjectPtr made = sql::object_of(one)) {
      required.add(Permission::kCreate, made->name);
      if (!one.is_skipped && before.all().contains(made->name)) required.add(Permission::kDelete, made->name);
      if (!one.is_skipped && made->endpoint != nullptr) {
        required.add_dependencies(*made);
        if (made->endpoint->access == sql::Endpoint::Access::kPublic) required.add_cluster(Permission::kAlter, made->name);
        continue;  // it need not read the table that it inserts into
      }
      if (!one.is_skipped) required.add_source_topics(*made);
      if (!one.is_skipped && made->kind == ObjectKind::kSink && !made->topic.empty())
        required.add_topic(Permission::kWrite, made->topic);
      if (!one.is_skipped) required.add_stored_firings(*made);
      if (!one.is_skipped) required.add_dead_letters(*made);
      if (const auto* const sink = std::get_if<sql::CreateSink>(&one.what)) required.add_subjects(sink->sink);
      if (!one.is_skipped && made->kind == ObjectKind::kIndex) required.add(Permission::kAlter, made->reads.front());
    } else if (const auto* const drop = std::get_if<sql::DropObjects>(&one.what)) {
      for (const std::string& name : drop->names) {
        // The index of a dropped column is covered by the permission to alter its table.
        if (one.is_implicit && all.find(name) != nullptr && all.find(name)->kind == ObjectKind::kIndex) continue;
        if (!is_index_of_one_of(all.find(name), drop->names)) required.add(Permission::kDelete, name);
        if (const sql::ObjectPtr table = all.find(name); table != nullptr && !table->parent.empty())
          required.add_topic(Permission::kDelete, table->topic, name);
      }
      for (const std::string& name : drop->absent)
        required.add(Permission::kDelete, name);  // otherwise IF EXISTS would reveal hidden objects
    } else if (const auto* const change = std::get_if<sql::ChangeOwner>(&one.what)) {
      for (const std::string& name : change->absent) required.add(Permission::kAlter, name);
      for (const std::string& name : change->names) {
        required.add(Permission::kAlter, name);
        if (const sql::ObjectPtr given = all.find(name)) required.add_hidden(job_privileges(*given, all), name);
      }
    } else if (const auto* const snapshot = std::get_if<sql::SnapshotTable>(&one.what)) {
      required.add(Permission::kAlter, snapshot->source);
    } else if (const auto* const pause = std::get_if<sql::SetPaused>(&one.what)) {
      required.add(Permission::kAlter, pause->name);
    } else if (const auto* const resend = std::get_if<sql::Resend>(&one.what)) {
      required.add(Permission::kAlter, resend->name);
    } else if (const auto* const version = std::get_if<sql::ChangeVersion>(&one.what)) {
      // Each of these statements replaces results, like CREATE OR REPLACE.
      required.add(Permission::kDelete, version->name);
    } else if (const auto* const silence = std::get_if<sql::SetSilence>(&one.what)) {
      required.add(Permission::kAlter, silence->name);
    } else if (const auto* const test = std::get_if<sql::TestAlert>(&one.what)) {
      required.add(test->unsaved ? Permission::kCreate : Permission::kAlter, test->name);
    } else if (const auto* const comment = std::get_if<sql::SetComment>(&one.what)) {
      required.add(Permission::kAlter, comment->name);
    } else if (const auto* const rename = std::get_if<sql::RenameObject>(&one.what)) {
      // ACLs apply to names, so the new name must not give access to rows that the caller could not read before.
      required.add(Permission::kDelete, rename->from);
      required.add(Permission::kCreate, rename->to);
      for (const auto& [from, to] : rename->indexes) required.add(Permission::kCreate, to);
      if (one.is_skipped || all.find(rename->from) == nullptr) continue;
      required.read({rename->from});
      sql::rename_object(all, rename->from, rename->to);
    } else if (const auto* const rows = std::get_if<sql::InsertRows>(&one.what)) {
      // Uses the full catalog, because the statement's copy may have its topic redacted. A table that was dropped meanwhile is
      // detected by the write.
      const sql::ObjectPtr stored = all.find(rows->table->name);
      const sql::Object& table = stored == nullptr ? *rows->table : *stored;
      required.write(table, privilege_of(*rows));
      if (rows->is_truncate) continue;  // it reveals nothing about the rows
      if (rows->on_conflict != nullptr && rows->on_conflict->kind == sql::ConflictAction::Kind::kUpdate)
        required.write(table, sql::Privilege::kUpdate);
      if (!rows->returning.empty()) required.read({rows->table->name});
    } else if (const auto* const query = std::get_if<sql::SelectRows>(&one.what);
               query != nullptr && query->backtest != nullptr) {
      required.read_history(one.reads);
    }
    required.read(one.reads);
    required.add_earlier_rows(query_plan_of(one));
    // The counts of its steps include the rows that were deleted or replaced.
    if (const auto* const analyzed = std::get_if<sql::AnalyzeQuery>(&one.what)) {
      for (const std::string& name : source_relations_of(*analyzed->query.plan)) required.add_earlier_rows(name);
    }
    if (const sql::ObjectPtr made = sql::object_of(one); made != nullptr && !one.is_skipped) required.add_replayed_rows(*made);
  }
  return required.take();
}

std::vector<RequiredPrivilege> job_privileges(const sql::Object& object, const sql::Catalog& catalog) {
  PrivilegeList required(catalog);
  required.add_dependencies(object);
  return required.take();
}

std::vector<RequiredPrivilege> read_privileges(std::string_view name, const sql::Catalog& catalog) {
  PrivilegeList required(catalog);
  required.read({std::string(name)});
  return required.take();
}

std::vector<RequiredPrivilege> write_privileges(const sql::Object& table, sql::Privilege change) {
  const RequiredPrivilege on_table{.permission = Permission::kWrite, .name = table.name, .object = table.name, .change = change};
  RequiredPrivilege on_topic = on_table;
  on_topic.name = table.topic;
  on_topic.via_object = table.name;
  return {on_table, on_topic};
}

std::vector<RequiredPrivilege> record_privileges(const sql::Prepared& query, const sql::Catalog& catalog) {
  PrivilegeList required(catalog);
  for (const RequiredPrivilege& one : required_privileges({query}, catalog)) required.add(one);
  for (const std::string& name : query.reads) required.add_keyless_changes(name);
  return required.take();
}

Names current_row_topics(std::span<const DataflowDefinition> dataflows) {
  Names keyed;
  Names with_history;
  for (const DataflowDefinition& dataflow : dataflows) {
    const Names versioned = relations_with_history(*dataflow.plan());
    for (const streams::SourceDefinition& source : dataflow.sources) {
      if (!source.key.empty()) (versioned.contains(source.name) ? with_history : keyed).insert(source.topic);
    }
  }
  std::erase_if(keyed, [&](const std::string& topic) { return with_history.contains(topic); });
  return keyed;
}

void add_function_privileges(const std::vector<sql::Prepared>& prepared, const std::vector<ObjectEntry>& removed,
                             const sql::Catalog& before, const sql::Catalog& after, std::vector<RequiredPrivilege>& required) {
  const auto add_dependents = [&](const std::string& name) {
    const sql::ObjectPtr old = before.find(name);
    const sql::ObjectPtr now = after.find(name);
    if (old == nullptr || (now != nullptr && old->text == now->text)) return;
    for (const std::string& dependent : after.dependents(name)) {
      if (before.find(dependent) == nullptr || after.find(dependent)->kind == sql::ObjectKind::kIndex) continue;
      required.push_back(on_object(Permission::kCreate, dependent));
      required.push_back(on_object(Permission::kDelete, dependent));
    }
  };
  for (const sql::Prepared& one : prepared) {
    if (const auto* const function = std::get_if<sql::CreateFunction>(&one.what)) add_dependents(function->object->name);
  }
  // The callers of an overload that the file no longer has may resolve to another one.
  for (const ObjectEntry& entry : removed) {
    if (entry.kind == sql::ObjectKind::kFunction) add_dependents(entry.name);
  }
}

void add_subject_privileges(const streams::RecordFormat& format, Permission permission,
                            std::vector<RequiredPrivilege>& required) {
  for (const std::string& subject : {format.value.subject, format.key_or_default().subject}) {
    if (!subject.empty() && format.registry.url.empty())
      required.push_back({permission, std::string(registry::topic_of_subject(subject))});
  }
}

Error permission_denied(const auth::Caller& caller, const RequiredPrivilege& privilege) {
  const std::string principal = caller.principal.text();
  if (privilege.is_on_cluster) {
    return {ErrorCode::kTopicAuthorizationFailed,
            fmt::format("permission denied for \"{}\": {} is not authorized to {} the cluster{}",
                        privilege.via_object.empty() ? privilege.name : privilege.via_object, principal,
                        verb_of(privilege.permission), remedy(caller.principal, privilege))};
  }
  if (privilege.name == kEveryAlert && privilege.permission == Permission::kRead) {
    return {ErrorCode::kTopicAuthorizationFailed,
            fmt::format("permission denied: {} is not authorized to read all alerts, which a stored query over their firings "
                        "requires; grant read on topic '*'",
                        principal)};
  }
  if (privilege.is_for_history) {
    return {ErrorCode::kTopicAuthorizationFailed,
            fmt::format("permission denied for the earlier rows of a table: {} is not authorized to read its topic \"{}\"{}",
                        principal, privilege.name, remedy(caller.principal, privilege))};
  }
  if (!privilege.via_object.empty()) {
    return {ErrorCode::kTopicAuthorizationFailed,
            fmt::format("permission denied for \"{}\": {} is not authorized to {} an underlying topic or object",
                        privilege.via_object, principal, verb_of(privilege.permission))};
  }
  return {ErrorCode::kTopicAuthorizationFailed,
          fmt::format("permission denied for \"{}\": {} is not authorized to {} it{}", privilege.name, principal,
                      verb_of(privilege.permission), remedy(caller.principal, privilege))};
}

}  // namespace weir::engine
