// Binds the statements of sources that have a connector.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "weir/base/topic_name.h"
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/binder/options/format_options.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/resolution.h"
#include "weir/sql/statement_options.h"
#include "weir/streams/cut.h"
#include "weir/streams/source_traits.h"

namespace weir::sql {
namespace {

// The name is part of the names of topics, and the qualifier of the source's tables.
Result<void> check_connector_source_name(const SourceText& text, const Identifier& name) {
  constexpr size_t kNameBytesMax = 63;  // as in PostgreSQL
  if (!is_topic_name(name.text) || name.text.contains('.') || name.text.size() > kNameBytesMax) {
    return text.error_at(name.at, SqlState::kInvalidName, fmt::format("invalid name for a connector source: \"{}\"", name.text),
                         fmt::format("use at most {} ASCII letters, digits, \"_\" and \"-\"", kNameBytesMax));
  }
  for (const std::string_view schema : {"public", "topics", "pg_catalog", "information_schema", "weir"}) {
    if (name.text == schema)
      return text.error_at(name.at, SqlState::kReservedName, fmt::format("\"{}\" is a reserved name", schema), "choose another");
  }
  return {};
}

Result<const streams::SourceTraits*> bind_source_traits(const SourceText& text, const CreateConnectorStatement& statement) {
  const Identifier& connector = find_option(statement.options, "connector")->value;
  const Option* const format = find_option(statement.source.options, "format");
  const streams::SourceTraits* const traits = streams::find_source_traits(connector.text);
  if (traits == nullptr) {
    return text.error_at(
        connector.at, SqlState::kInvalidParameterValue,
        fmt::format("invalid value for parameter \"connector\": \"{}\"", connector.text),
        fmt::format("expected {}; for other systems, write to a topic with Kafka Connect", streams::source_connectors_text()));
  }
  for (const std::string_view required : traits->required_options) {
    if (find_option(statement.options, required) != nullptr) continue;
    return text.error_at(connector.at, SqlState::kInvalidParameterValue,
                         fmt::format("parameter \"{}\" is required for connector \"{}\"", required, connector.text));
  }
  constexpr std::string_view kLineFormats[] = {"text", "json", "csv"};
  if (traits->reads_lines && format != nullptr && !std::ranges::contains(kLineFormats, format->value.text))
    return invalid_option_value(text, *format, "a file is read line by line; expected text, json or csv");
  if (!traits->has_tables || statement.source.columns.empty()) return traits;
  return text.error_at(statement.source.columns.front().name.at, SqlState::kInvalidTableDefinition,
                       fmt::format("a {} source has no column list", connector.text),
                       "remove it; each table has the columns that it has in the database");
}

// Binds the source that reads the connector's topic, and returns its object for further changes.
Result<std::shared_ptr<Object>> bind_topic_source(const StatementContext& context, const CreateSourceStatement& statement,
                                                  Prepared& prepared) {
  std::optional<Catalog> unresolved;  // the resolution of the statement belongs to its connector
  const Result<streams::RecordFormatPtr> format = bind_format_options(context.text, statement.options);
  if (format && *format != nullptr && ((*format)->uses_registry() || (*format)->value.kind == streams::FormatKind::kDebezium))
    unresolved.emplace(context.catalog).set_resolutions(nullptr);
  WEIR_TRY(prepared,
           bind_statement({context.text, unresolved ? *unresolved : context.catalog, context.at, context.is_refresh}, statement));
  return std::make_shared<Object>(*object_of(prepared));
}

}  // namespace

Result<Prepared> bind_statement(const StatementContext& context, const CreateConnectorStatement& statement) {
  const SourceText& text = context.text;
  Prepared prepared{"CREATE SOURCE", CreateSource{}};
  auto object = std::make_shared<Object>();
  if (!statement.parent.empty()) {
    WEIR_CHECK(object_named(context, {statement.parent, statement.name.at}, "source", false, "DROP"));
    WEIR_TRY(object, bind_topic_source(context, statement.source, prepared));
    object->parent = statement.parent;
    object->reads.push_back(statement.parent);
    std::get<CreateSource>(prepared.what).source.checkpoint_topic =
        std::string(streams::kCheckpointTopicPrefix) + statement.parent;
    std::get<CreateSource>(prepared.what).object = std::move(object);
    return prepared;
  }
  for (const Option& option : statement.source.options) WEIR_CHECK(reject_literal_secret(option));
  WEIR_TRY(streams::ConnectorOptions options, bind_connector_options(text, statement.options));
  WEIR_TRY(const streams::SourceTraits* const traits, bind_source_traits(text, statement));
  WEIR_CHECK(check_connector_source_name(text, statement.name));
  WEIR_TRY(const bool exists, check_name_conflict(context, statement.name, ObjectKind::kSource, statement.creation));
  if (exists) return Prepared{"CREATE SOURCE", CreateSource{context.catalog.find(statement.name.text), {}}, true};
  if (!traits->has_tables) {
    WEIR_TRY(object, bind_topic_source(context, statement.source, prepared));
  }
  object->name = statement.name.text;
  object->text = text.at(context.at);
  options.trims_captured_chars = context.catalog.rules().trims_captured_chars;
  object->source_connector = std::make_shared<const streams::ConnectorOptions>(std::move(options));
  WEIR_TRY(object->resolution, resolved(context, {.kind = ResolveRequest::Kind::kConnector,
                                                  .object = object->name,
                                                  .at = statement.name.at,
                                                  .connector = object->source_connector}));
  std::get<CreateSource>(prepared.what).object = std::move(object);
  return prepared;
}

Result<Prepared> bind_statement(const StatementContext& context, const SnapshotStatement& statement) {
  WEIR_TRY(const ObjectPtr source, object_named(context, statement.source, "source", false, "ALTER"));
  const std::string qualified = source->name + "." + statement.table.text;
  // The table may be qualified by the source, or by its schema in the other system, which is part of its topic's name.
  ObjectPtr table;
  std::string tables;
  for (const auto& [name, object] : context.catalog.all()) {
    if (object->parent != source->name) continue;
    if (object->topic == qualified || (table == nullptr && (name == qualified || name == statement.table.text))) table = object;
    tables += (tables.empty() ? "" : ", ") + name.substr(source->name.size() + 1);
  }
  if (table != nullptr) return Prepared{"ALTER SOURCE", SnapshotTable{source->name, table->name}};
  const std::string with_tables = streams::source_connectors_text(&streams::SourceTraits::has_tables);
  return context.text.error_at(statement.table.at, SqlState::kUndefinedTable,
                               fmt::format("source \"{}\" has no table \"{}\"", source->name, statement.table.text),
                               tables.empty() ? "only a " + with_tables + " source has tables" : "its tables are " + tables);
}

}  // namespace weir::sql
