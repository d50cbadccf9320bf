#include "weir/sql/binder/statement/statement_parts.h"

#include <set>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "weir/sql/binder/options/source_table_options.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/resolution.h"

namespace weir::sql {
namespace {

std::string statement_of_table(const std::string& source, const ResolvedRelation& table, const SourceTableClauses& clauses) {
  std::string columns;
  for (const ResolvedColumn& column : table.columns)
    columns += fmt::format("{}\n  {} {}", columns.empty() ? "" : ",", print_quoted_name(column.name), column.type);
  std::string key;
  for (const std::string& column : table.key) key += (key.empty() ? "" : ", ") + print_quoted_name(column);
  if (!key.empty()) columns += fmt::format(",\n  PRIMARY KEY ({})", key);
  if (const auto watermark = clauses.watermarks.find(table.name); watermark != clauses.watermarks.end())
    columns += watermark->second;
  const auto topic = table.properties.find("topic");
  return fmt::format("CREATE SOURCE {} ({}\n) WITH (table_of = {}, topic = {}, format = 'debezium'{})",
                     print_quoted_name(source + "." + table.name), columns, print_string(source),
                     print_string(topic == table.properties.end() ? "" : topic->second), clauses.options);
}

Result<Prepared> define_source_table(const std::string& source, const ResolvedRelation& table, const SourceTableClauses& clauses,
                                     Catalog& catalog, InvalidDependents& invalid) {
  const std::string sql = statement_of_table(source, table, clauses);
  const SourceText text(sql);
  WEIR_TRY(std::optional<Statement> statement, parse_first_statement(text));
  auto& create = std::get<CreateConnectorStatement>(statement->what);
  const ObjectPtr old = catalog.find(create.name.text);
  if (old != nullptr && old->parent == source) create.source.creation = CreateMode::kOrReplace;
  const StatementContext context{text, catalog, statement->at};
  WEIR_TRY(Prepared prepared, bind_statement(context, create));
  if (old == nullptr) catalog.add(object_of(prepared));
  if (old != nullptr) WEIR_CHECK(replace(context, object_of(prepared), catalog, invalid));
  prepared.is_implicit = true;
  return prepared;
}

}  // namespace

Result<void> reject_source_table(const StatementContext& context, const Identifier& name, const Object& object) {
  if (object.parent.empty()) return {};
  return context.text.error_at(name.at, SqlState::kWrongObjectType,
                               fmt::format("\"{}\" is a table of source \"{}\"", object.name, object.parent),
                               "change that source instead; its option \"tables\" lists the tables");
}

Result<void> apply_source_tables(const StatementContext& context, Catalog& catalog, std::vector<Prepared>& all,
                                 InvalidDependents& invalid) {
  const ObjectPtr source = all.back().is_skipped ? nullptr : object_of(all.back());
  // When stored statements are planned, each table has its own.
  if (source == nullptr || catalog.resolutions() == nullptr || catalog.resolutions()->is_stored) return {};
  WEIR_CHECK(reject_source_table(context, {source->name, context.at}, *source));
  if (source->kind != ObjectKind::kSource) return {};
  SourceTableClauses clauses;
  if (source->source_connector != nullptr) {
    WEIR_TRY(clauses, bind_source_table_options(context.text, context.at, *source->source_connector, *source->resolution));
  }
  std::set<std::string> tables;
  for (size_t i = 0; source->source_connector != nullptr && i < source->resolution->relations.size(); ++i) {
    const ResolvedRelation& table = source->resolution->relations[i];
    Result<Prepared> defined = define_source_table(source->name, table, clauses, catalog, invalid);
    if (!defined) {
      return context.text.error_at(context.at, sql_state_of(defined.error()),
                                   fmt::format("table \"{}.{}\": {}", source->name, table.name, summary_of(defined.error())));
    }
    tables.insert(object_of(*defined)->name);
    all.push_back(std::move(*defined));
  }
  DropObjects removed;
  for (const auto& [name, object] : catalog.all()) {
    if (object->parent != source->name || tables.contains(name)) continue;
    if (const std::vector<std::string> readers = catalog.dependents(name); !readers.empty()) {
      return context.text.error_at(context.at, SqlState::kDependentObjectsStillExist,
                                   fmt::format("cannot remove table {} because {} depends on it", name, readers.front()),
                                   "drop the dependent objects first");
    }
    removed.names.push_back(name);
  }
  for (const std::string& name : removed.names) catalog.remove(name);
  if (!removed.names.empty()) all.push_back({.tag = "DROP SOURCE", .what = std::move(removed), .is_implicit = true});
  return {};
}

}  // namespace weir::sql
