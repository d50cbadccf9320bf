// Binds ALTER ... RENAME TO and SET SCHEMA, the statements for versions, COMMENT ON, REFRESH MATERIALIZED VIEW, ALTER JOB and
// RESTORE CATALOG.
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/schema_names.h"
#include "weir/sql/statement_options.h"

namespace weir::sql {
namespace {

constexpr size_t kCommentBytesMax = 64 << 10;

// The system tables list sources and materialized views as views, so clients may call them that. As in PostgreSQL, ALTER TABLE
// applies to every kind of relation.
Result<ObjectPtr> object_of_listed_kind(const StatementContext& context, const Identifier& name, const std::string& kind,
                                        bool if_exists, std::string_view verb) {
  ObjectPtr object = context.catalog.find(name.text);
  if (object != nullptr && object->kind == ObjectKind::kSystemTable)
    return context.text.error_at(name.at, SqlState::kWrongObjectType, fmt::format("\"{}\" is a system table", name.text));
  const bool is_listed_as_view =
      object != nullptr && (object->kind == ObjectKind::kSource || object->kind == ObjectKind::kMaterializedView);
  const bool is_relation = object != nullptr && (object->plan != nullptr || object->kind == ObjectKind::kIndex);
  if ((kind == "view" && is_listed_as_view) || (kind == "table" && verb == "ALTER" && is_relation)) return object;
  return object_named(context, name, kind, if_exists, verb);
}

// Why the object's name must not change. Empty if it may.
std::string_view rename_obstacle(const Object& object) {
  if (object.kind == ObjectKind::kFunction) return "its name is part of the statements that call it";
  if (object.kind == ObjectKind::kAlert) return "its name identifies its firings";
  if (!object.parent.empty()) return "its name is that of a table in the other system";
  if (object.source_connector != nullptr) return "its name identifies its position and its topics";
  const SourceText text(object.text);
  const Result<std::optional<Statement>> parsed = parse_first_statement(text);
  if (!parsed || !*parsed) return "";  // the caller may not see the definition
  const std::vector<Option>* options = nullptr;
  if (const auto* const source = std::get_if<CreateSourceStatement>(&(*parsed)->what)) options = &source->options;
  if (const auto* const sink = std::get_if<CreateSinkStatement>(&(*parsed)->what)) options = &sink->options;
  if (options == nullptr) return "";
  if (find_option(*options, "connector") != nullptr) return "its name identifies its position in the other system";
  const Option* const transactional = find_option(*options, "transactional");
  return transactional != nullptr && transactional->value.text == "true" ? "its name is part of its transactional ID" : "";
}

Result<RenameObject> new_names_of(const StatementContext& context, const RenameStatement& statement, const Object& object) {
  const Catalog& catalog = context.catalog;
  const std::string& stated = statement.new_name.text;
  if (!statement.sets_schema) return RenameObject{object.name, name_in_schema(catalog.schema_of(object.name), stated)};
  if (object.kind == ObjectKind::kIndex)
    return context.text.error_at(statement.name.at, SqlState::kWrongObjectType, "an index moves only with its relation");
  WEIR_CHECK(check_schema_exists(context, statement.new_name));
  const auto moved = [&](const std::string& name) {
    return name_in_schema(stated == kPublicSchema ? "" : stated, name_without_schema(catalog.schema_of(name), name));
  };
  RenameObject names{object.name, moved(object.name)};
  for (const ObjectPtr& index : catalog.indexes_of(object.name)) {
    if (moved(index->name) != index->name) names.indexes.emplace_back(index->name, moved(index->name));
  }
  return names;
}

}  // namespace

Result<Prepared> bind_statement(const StatementContext& context, const RenameStatement& statement) {
  WEIR_TRY(const ObjectPtr object, object_of_listed_kind(context, statement.name, statement.kind, statement.if_exists, "ALTER"));
  Prepared prepared{fmt::format("ALTER {}", ascii_upper(statement.kind)),
                    RenameObject{statement.name.text, statement.new_name.text}, object == nullptr};
  if (object == nullptr) return prepared;
  if (const std::string_view obstacle = rename_obstacle(*object); !obstacle.empty()) {
    return context.text.error_at(
        statement.name.at, SqlState::kFeatureNotSupported,
        fmt::format("cannot rename {} \"{}\", because {}", name_of(object->kind), object->name, obstacle),
        "drop it, and create it with the new name");
  }
  WEIR_TRY(prepared.what, new_names_of(context, statement, *object));
  const auto& names = std::get<RenameObject>(prepared.what);
  prepared.is_skipped = statement.sets_schema && names.from == names.to;
  if (prepared.is_skipped) return prepared;
  WEIR_CHECK(check_name_conflict(context, {names.to, statement.new_name.at}, object->kind, CreateMode::kPlain));
  for (const auto& [from, to] : names.indexes)
    WEIR_CHECK(check_name_conflict(context, {to, statement.new_name.at}, ObjectKind::kIndex, CreateMode::kPlain));
  return prepared;
}

Result<Prepared> bind_statement(const StatementContext& context, const VersionStatement& statement) {
  Prepared prepared{fmt::format("ALTER {}", ascii_upper(statement.kind)),
                    ChangeVersion{statement.name.text, statement.action, statement.if_exists}};
  // Only the engine knows the saved versions of an object that a load has dropped.
  const bool may_be_dropped = statement.action == VersionAction::kRevert || statement.action == VersionAction::kDiscard;
  if (may_be_dropped && context.catalog.find(statement.name.text) == nullptr) return prepared;
  WEIR_TRY(const ObjectPtr object, object_of_listed_kind(context, statement.name, statement.kind, statement.if_exists, "ALTER"));
  prepared.is_skipped = object == nullptr;
  if (object == nullptr || object->kind == ObjectKind::kMaterializedView) return prepared;
  const bool is_output = object->kind == ObjectKind::kSink || object->kind == ObjectKind::kAlert;
  if (is_output) return prepared;
  return context.text.error_at(statement.name.at, SqlState::kWrongObjectType,
                               fmt::format("{} \"{}\" has no saved versions", name_of(object->kind), object->name),
                               "only materialized views, sinks and alerts have versions");
}

Result<Prepared> bind_statement(const StatementContext& context, const CommentStatement& statement) {
  WEIR_TRY(const ObjectPtr object, object_of_listed_kind(context, statement.name, statement.kind, false, "COMMENT ON"));
  const bool is_called = !statement.kind.empty() && (object->function != nullptr || object->endpoint != nullptr);
  if ((object->plan == nullptr && !is_called) || !object->parent.empty())
    return context.text.error_at(statement.name.at, SqlState::kFeatureNotSupported,
                                 fmt::format("cannot comment on {} \"{}\"", name_of(object->kind), object->name),
                                 "only functions, endpoints, sources, tables, views and their columns have comments");
  if (statement.kind.empty() && !object->plan->schema->find(statement.column.text))
    return context.text.error_at(
        statement.column.at, SqlState::kUndefinedColumn,
        fmt::format("column \"{}\" of relation \"{}\" does not exist", statement.column.text, object->name));
  if (statement.text.size() > kCommentBytesMax)
    return context.text.error_at(statement.name.at, SqlState::kProgramLimitExceeded,
                                 fmt::format("the comment is longer than {} KiB", kCommentBytesMax >> 10));
  return Prepared{"COMMENT", SetComment{object->name, statement.column.text, statement.text}};
}

Result<Prepared> bind_statement(const StatementContext& context, const RefreshViewStatement& statement) {
  const ObjectPtr other = context.catalog.find(statement.view.text);
  if (other != nullptr && other->kind != ObjectKind::kMaterializedView)
    return context.text.error_at(statement.view.at, SqlState::kWrongObjectType,
                                 fmt::format("\"{}\" is not a materialized view", other->name));
  WEIR_TRY(const ObjectPtr view, object_named(context, statement.view, "materialized view", false, "REFRESH"));
  return Prepared{"REFRESH MATERIALIZED VIEW", RefreshView{view->name}, false, {view->name}};
}

Result<Prepared> bind_statement(const StatementContext& context, const MoveJobStatement& statement) {
  MoveJob move;
  if (statement.member) {
    move.member = statement.member->text;
    if (move.member.empty()) return context.text.error_at(statement.member->at, SqlState::kSyntaxError, "the node name is empty");
  }
  if (statement.is_number) {
    const auto job = parse_integer<uint64_t>(statement.job.text);
    if (!job)
      return context.text.error_at(statement.job.at, SqlState::kSyntaxError, "invalid job number", "SHOW JOBS lists the jobs");
    move.job = *job;
  } else {
    WEIR_TRY(const ObjectPtr object, object_named(context, statement.job, "", false, "ALTER"));
    move.object = object->name;
  }
  return Prepared{"ALTER JOB", std::move(move)};
}

Result<Prepared> bind_statement(const StatementContext& /*context*/, const RestoreCatalogStatement& /*statement*/) {
  return Prepared{"RESTORE CATALOG", RestoreCatalog{}};
}

}  // namespace weir::sql
