// Binds DROP, ALTER and SHOW, the statements on existing objects.
#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/binder/expression/function_scope.h"
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/binder/statement/statement_parts.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/function_name.h"
#include "weir/sql/system_views.h"
#include "weir/streams/decode/change_event.h"
#include "weir/streams/source/source_fields.h"

namespace weir::sql {

namespace {

bool is_connector_sink(const Object& object) { return object.kind == ObjectKind::kSink && object.topic.empty(); }

Result<std::optional<streams::ResumePosition>> bind_resume_position(const SourceText& text, const PauseStatement& statement) {
  using Kind = streams::ResumePosition::Kind;
  if (!statement.from && statement.offsets.empty()) return std::nullopt;
  streams::ResumePosition position{.kind = Kind::kOffsets};
  for (const PauseStatement::PartitionOffset& one : statement.offsets) {
    if (!position.offsets.emplace(one.partition, one.offset).second)
      return text.error_at(one.at, SqlState::kSyntaxError, fmt::format("partition {} specified more than once", one.partition));
  }
  if (!statement.from) return position;
  const std::string& value = statement.from->text;
  if (value == "earliest") return streams::ResumePosition{.kind = Kind::kEarliest};
  if (value == "latest") return streams::ResumePosition{.kind = Kind::kLatest};
  const Result<int64_t> since_ms = parse_start_time(value);
  if (!since_ms) {
    return text.error_at(statement.from->at, SqlState::kInvalidParameterValue, fmt::format("invalid position \"{}\"", value),
                         since_ms.error().message());
  }
  return streams::ResumePosition{.kind = Kind::kTimestamp, .since_ms = *since_ms};
}

std::unexpected<Error> undefined_object(const StatementContext& context, const Identifier& name, std::string_view kind) {
  std::vector<std::string_view> names;
  for (const auto& [known, object] : context.catalog.all()) {
    if (kind.empty() ? object->kind != ObjectKind::kSchema : name_of(object->kind) == kind) names.push_back(known);
  }
  return context.text.relation_error_at(name.at, name.text, SqlState::kUndefinedTable,
                                        fmt::format("{} \"{}\" does not exist", kind.empty() ? "object" : kind, name.text),
                                        suggest_names(name.text, std::move(names)));
}

std::string description_of(const Object& object, const Catalog& catalog) {
  std::string text;
  for (const auto& [name, table] : catalog.all()) {
    if (table->parent == object.name) text += name + " table\n";
  }
  if (!text.empty()) return text;
  if (object.plan == nullptr)
    return fmt::format("{0} is {1}; use SHOW CREATE {0}\n", object.name, kind_with_article(object.kind));
  for (const columnar::Field& field : object.plan->schema->fields) {
    if (!field.name.ends_with(streams::kRowPresenceField) && !field.name.starts_with(streams::kBeforeColumn))
      text += fmt::format("{} {}\n", field.name, name_of(field.type));
  }
  return text;
}

// Orders `names` so that each object comes before those that it reads.
std::vector<std::string> dependents_first(const Catalog& catalog, const std::set<std::string>& names) {
  std::vector<std::string> order = catalog.dependency_order({names.begin(), names.end()});
  std::ranges::reverse(order);
  return order;
}

bool has_dataflow(const Object& object) {
  return object.kind == ObjectKind::kMaterializedView || object.kind == ObjectKind::kSink || object.kind == ObjectKind::kAlert;
}

Result<Prepared> bind_show_steps(const StatementContext& context, const ShowStatement& statement) {
  WEIR_TRY(const ObjectPtr object, object_named(context, statement.name, statement.kind, false, "EXPLAIN"));
  if (has_dataflow(*object)) return Prepared{"SHOW", ShowSteps{object->name, std::nullopt}, false, {object->name}};
  return context.text.error_at(statement.name.at, SqlState::kWrongObjectType,
                               fmt::format("{} \"{}\" has no statistics", name_of(object->kind), object->name),
                               "only materialized views, sinks and alerts have statistics");
}

}  // namespace

Result<ObjectPtr> object_named(const StatementContext& context, const Identifier& name, const std::string& kind, bool if_exists,
                               std::string_view verb) {
  if (kind == "function") return function_named(context.text, context.catalog, name, if_exists);
  ObjectPtr object = context.catalog.find(name.text);
  // DROP VIEW IF EXISTS "weir.nodes" refers to an object of that name.
  if (!kind.empty() && is_system_view(context.catalog, name.text)) object = nullptr;
  if (object == nullptr && if_exists) return object;
  if (object == nullptr) return undefined_object(context, name, kind);
  if (kind.empty() || name_of(object->kind) == kind) return object;
  return context.text.error_at(
      name.at, SqlState::kWrongObjectType,
      fmt::format("\"{}\" is not {} {}", name.text, kind == "alert" || kind == "index" ? "an" : "a", kind),
      fmt::format("use {} {} {}", verb, ascii_upper(name_of(object->kind)), name.text));
}

Result<bool> check_name_conflict(const StatementContext& context, const Identifier& name, ObjectKind kind, CreateMode creation) {
  const ObjectPtr taken = context.catalog.find(name.text);
  if (taken == nullptr ||
      (taken->name == name.text && is_system_view(context.catalog, name.text) && context.catalog.dependents(name.text).empty()))
    return false;
  if (creation == CreateMode::kIfNotExists && taken->kind == kind) return true;
  if (creation == CreateMode::kOrReplace && taken->kind == kind) return false;
  return context.text.relation_error_at(
      name.at, name.text, SqlState::kDuplicateTable, fmt::format("relation \"{}\" already exists", name.text),
      fmt::format("choose another name, or DROP {} {} first", ascii_upper(name_of(taken->kind)), name.text));
}

Result<Prepared> bind_statement(const StatementContext& context, const DropStatement& statement) {
  if (statement.kind == "schema") return bind_schema_drop(context, statement);
  const Catalog& catalog = context.catalog;
  std::map<std::string, Identifier> named;
  std::vector<std::string> absent;
  for (const Identifier& name : statement.names) {
    WEIR_TRY(const ObjectPtr object, object_named(context, name, statement.kind, statement.if_exists, "DROP"));
    if (object != nullptr) WEIR_CHECK(reject_source_table(context, name, *object));
    if (object != nullptr)
      named.emplace(object->name, name);
    else
      absent.push_back(name.text);
  }
  std::set<std::string> names;
  std::set<std::string> stopped;
  for (const auto& [name, word] : named) {
    names.insert(name);
    for (const std::string& reader : catalog.dependents(name)) {
      const ObjectPtr object = catalog.find(reader);
      const ObjectPtr whole = object->kind == ObjectKind::kIndex ? catalog.find(object->reads.front()) : object;
      if (statement.is_forced && !named.contains(reader) && !named.contains(whole->name) && !named.contains(whole->parent)) {
        // A stopped view keeps its indexes.
        if (whole == object || whole->kind != ObjectKind::kMaterializedView) stopped.insert(reader);
        continue;
      }
      const bool is_part = object->kind == ObjectKind::kIndex || named.contains(object->parent);
      if (!statement.is_cascade && !named.contains(reader) && !is_part) {
        return context.text.error_at(
            word.at, SqlState::kDependentObjectsStillExist,
            fmt::format("cannot drop {} {} because {} {} depends on it", statement.kind, name, name_of(object->kind), reader),
            "use DROP ... CASCADE to drop the dependent objects too");
      }
      names.insert(reader);
    }
  }
  Prepared prepared{
      fmt::format("DROP {}", ascii_upper(statement.kind)),
      DropObjects{dependents_first(catalog, names), std::move(absent), {stopped.begin(), stopped.end()}, statement.is_forced}};
  prepared.is_skipped = names.empty();
  return prepared;
}

Result<Prepared> bind_statement(const StatementContext& context, const OwnerStatement& statement) {
  ChangeOwner change{.names = {}, .absent = {}, .from = statement.from, .to = statement.to};
  for (const Identifier& name : statement.names) {
    WEIR_TRY(const ObjectPtr object, object_named(context, name, statement.kind, statement.if_exists, "ALTER"));
    (object != nullptr ? change.names : change.absent).push_back(object != nullptr ? object->name : name.text);
    for (const auto& [table, other] : context.catalog.all()) {
      if (other->parent == name.text) change.names.push_back(table);
    }
  }
  Prepared prepared{statement.from.empty() ? fmt::format("ALTER {}", ascii_upper(statement.kind)) : "REASSIGN OWNED", {}};
  prepared.is_skipped = change.names.empty() && change.from.empty();
  prepared.what = std::move(change);
  return prepared;
}

Result<Prepared> bind_statement(const StatementContext& context, const PauseStatement& statement) {
  // ALTER VIEW also means a materialized view: a plain view cannot be paused.
  const ObjectPtr named = context.catalog.find(statement.name.text);
  const bool is_materialized = statement.kind == "view" && named != nullptr && named->kind == ObjectKind::kMaterializedView;
  const std::string kind = is_materialized ? std::string(name_of(named->kind)) : statement.kind;
  WEIR_TRY(const ObjectPtr object, object_named(context, statement.name, kind, statement.if_exists, "ALTER"));
  if (object != nullptr) WEIR_CHECK(reject_source_table(context, statement.name, *object));
  if (object != nullptr && !has_dataflow(*object) && object->source_connector == nullptr) {
    return context.text.error_at(statement.name.at, SqlState::kWrongObjectType,
                                 fmt::format("cannot pause or resume {} \"{}\"", name_of(object->kind), object->name),
                                 "only materialized views, sinks, alerts and connector sources can be paused and resumed");
  }
  if (object != nullptr && statement.keep_rows && !is_connector_sink(*object))
    return context.text.error_at(*statement.keep_rows, SqlState::kWrongObjectType, "KEEP ROWS requires a sink with a connector");
  SetPaused change{.name = statement.name.text, .is_paused = !statement.is_resume, .keeps_rows = statement.keep_rows.has_value()};
  WEIR_TRY(change.from, bind_resume_position(context.text, statement));
  return Prepared{fmt::format("ALTER {}", ascii_upper(kind)), std::move(change), object == nullptr};
}

Result<Prepared> bind_statement(const StatementContext& context, const ResendStatement& statement) {
  WEIR_TRY(const ObjectPtr object, object_named(context, statement.name, statement.kind, statement.if_exists, "ALTER"));
  if (object != nullptr && object->kind != ObjectKind::kAlert && !is_connector_sink(*object)) {
    return context.text.error_at(statement.name.at, SqlState::kWrongObjectType,
                                 fmt::format("cannot resend the output of {} \"{}\"", name_of(object->kind), object->name),
                                 "RESEND applies to alerts, and to sinks with a connector");
  }
  return Prepared{fmt::format("ALTER {}", ascii_upper(statement.kind)), Resend{statement.name.text}, object == nullptr};
}

Result<Prepared> bind_statement(const StatementContext& /*context*/, const WarningStatement& statement) {
  return Prepared{"ALTER WARNING", ChangeWarnings{statement.ids, statement.is_reopen}};
}

Result<Prepared> bind_statement(const StatementContext& context, const ShowStatement& statement) {
  if (statement.is_statistics) return bind_show_steps(context, statement);
  if (statement.kind == "connector") return Prepared{"SHOW", ShowStatus::kConnectors};
  if (statement.kind == "job") return Prepared{"SHOW", ShowJobs{}};
  if (statement.kind == "warning") return Prepared{"SHOW", ShowStatus::kWarnings};
  if (statement.kind == "watermark") return Prepared{"SHOW", ShowStatus::kWatermarks};
  if (statement.kind == "waiting firing") return Prepared{"SHOW", ShowStatus::kWaitingFirings};
  if (statement.kind.empty()) {
    ObjectPtr object = context.catalog.find(statement.name.text);
    if (object == nullptr && !statement.is_describe) {
      const bool may_be_relation = without_parameter_types(statement.name.text) == statement.name.text;
      WEIR_TRY(object, function_named(context.text, context.catalog, statement.name, may_be_relation));
    }
    if (object == nullptr) return undefined_object(context, statement.name, "");
    if (statement.is_describe)
      return Prepared{"DESCRIBE", TextResult{.text = description_of(*object, context.catalog), .described = object->name}};
    return Prepared{"SHOW", TextResult{object->text, object->name}};
  }
  TextResult listing;
  if (statement.kind == "schema") listing.text = "public\n";
  for (const auto& [name, object] : context.catalog.all()) {
    const bool is_wanted = name_of(object->kind) == statement.kind;
    // SHOW VIEWS means both kinds.
    if (!is_wanted && (statement.kind != "view" || object->kind != ObjectKind::kMaterializedView)) continue;
    const bool is_schema = object->kind == ObjectKind::kSchema;
    listing.text += name.substr(0, name.size() - (is_schema ? 1 : 0)) + "\n";
    if (!is_schema) listing.listed.push_back(name);
  }
  return Prepared{"SHOW", std::move(listing)};
}

}  // namespace weir::sql
