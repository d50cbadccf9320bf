// Binds CREATE SINK, which keeps a topic or the target of a connector up to date with the result of a query.
#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/binder/options/format_options.h"
#include "weir/sql/binder/options/topic_options.h"
#include "weir/sql/binder/statement/dataflow_plan.h"
#include "weir/sql/binder/statement/statement_parts.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/planner/query_planner.h"
#include "weir/sql/statement_options.h"
#include "weir/sql/system_views.h"
#include "weir/streams/encode/row_encoder.h"
#include "weir/streams/ops/rank/top_n_final.h"

namespace weir::sql {

namespace {

// The source or table that reads `topic` and is reachable from `reads`, directly or through views. Empty if none is.
std::string reader_of(const std::string& topic, const std::vector<std::string>& reads, const Catalog& catalog) {
  for (const std::string& name : reads) {
    if (name == std::string(kTopicsSchema) + topic) return name;
    const ObjectPtr object = catalog.find(name);
    if (object == nullptr) continue;
    if (!topic.empty() && object->topic == topic) return name;
    if (std::string below = reader_of(topic, object->reads, catalog); !below.empty()) return below;
  }
  return "";
}

// The only non-key column, which becomes the record value with format = 'text'.
Result<size_t> text_column(const SourceText& text, const Query& query, Span at) {
  std::vector<size_t> others;
  for (size_t i = 0; i < query.plan->schema->fields.size(); ++i) {
    if (!query.is_keyed || std::ranges::find(query.key, i) == query.key.end()) others.push_back(i);
  }
  if (others.size() == 1 && query.plan->schema->fields[others.front()].type.kind == columnar::TypeKind::kText)
    return others.front();
  return text.error_at(at, SqlState::kInvalidObjectDefinition, "format 'text' requires exactly one non-key column, of type text",
                       "concatenate the columns: SELECT concat_ws(',', a, b) AS line");
}

Result<void> derive_sink_key(const StatementContext& context, Span at, const Object& object, bool is_required, Query& query) {
  // A query that only forwards rows has no record key, even if its rows happen to be unique.
  if (!query.is_keyed && !(object.is_append_only && is_append_only(*query.plan, context.catalog))) {
    std::optional<std::vector<size_t>> key = derived_key_of(object, context.catalog);
    query.is_keyed = key.has_value();
    if (key) query.key = std::move(*key);
  }
  if (!query.is_keyed && !object.is_append_only) {
    SinkKey key = find_sink_key(*object.physical_plan, context.catalog);
    if (!key.columns && is_required) {
      return context.text.error_at(at, SqlState::kInvalidObjectDefinition,
                                   "a sink requires a key because its query is not append-only", key.hint);
    }
    query.is_keyed = key.columns.has_value();
    if (key.columns) query.key = std::move(*key.columns);
  }
  return {};
}

Result<void> set_named_sink_key(const StatementContext& context, const Option& option, const Object& object, Query& query) {
  const SourceText& text = context.text;
  if (!object.is_append_only) {
    return text.error_at(option.name.at, SqlState::kInvalidObjectDefinition, "parameter \"key\" requires an append-only query",
                         "remove it to use the key of the query's rows, or add EMIT ON WINDOW CLOSE");
  }
  std::vector<std::string_view> names;
  names.reserve(query.plan->schema->fields.size());
  for (const columnar::Field& field : query.plan->schema->fields) names.emplace_back(field.name);
  query.is_keyed = true;
  query.key.clear();
  const std::string_view list = option.value.text;
  for (size_t begin = 0, end = 0; end != std::string_view::npos; begin = end + 1) {
    end = list.find(',', begin);
    const std::string_view name = trim(trim(list.substr(begin, end - begin)), "\"");
    const auto column = static_cast<size_t>(std::ranges::find(names, name) - names.begin());
    if (column == names.size()) {
      return text.error_at(option.value.at, SqlState::kUndefinedColumn,
                           fmt::format("column \"{}\" named in key does not exist", name), suggest_names(name, names));
    }
    if (std::ranges::count(query.key, column) > 0)
      return text.error_at(option.value.at, SqlState::kDuplicateColumn, fmt::format("column \"{}\" appears twice in key", name));
    query.key.push_back(column);
  }
  return {};
}

// Alerts evict old firings, which a sink would delete from its target too. Such a sink therefore has no default.
Result<void> bind_on_delete(const StatementContext& context, const Option* option, CreateSink& result) {
  const SourceText& text = context.text;
  if (option == nullptr) {
    if (!reads_firings(context.catalog, result.object->reads, ReadDepth::kAllInputs)) return {};
    return text.error_at(context.at, SqlState::kInvalidObjectDefinition,
                         "a sink that reads firings requires parameter \"on_delete\", because alerts evict old firings",
                         "add WITH (on_delete = 'keep') to keep their rows in the target, or 'delete' to remove them");
  }
  streams::SinkDefinition& sink = result.sink;
  if (option->value.text == "delete") return {};
  if (option->value.text != "keep") return invalid_option_value(text, *option, "expected keep or delete");
  if (!sink.key || sink.key->empty())
    return invalid_option_value(text, *option, "it requires a query with a key; select all key columns of its inputs");
  if (sink.connector != nullptr && sink.connector->options.connector.value != "postgres")
    return invalid_option_value(text, *option, "only topics and PostgreSQL tables support it");
  sink.keeps_deleted_rows = true;
  return {};
}

// Binds the format options of a sink that writes to a topic, and sets `sink.encoder`. All other members must be set. An error is
// positioned at an option, also if the format cannot hold the sink's columns.
Result<void> bind_sink_format(const SourceText& text, const std::vector<Option>& options, streams::SinkDefinition& sink) {
  WEIR_TRY(const streams::RecordFormatPtr format, bind_format_options(text, options));
  if (const Option* const key = find_option(options, "key_format");
      key != nullptr && sink.record_key().value_or(std::vector<size_t>()).empty()) {
    return text.error_at(key->name.at, SqlState::kInvalidParameterValue,
                         "parameter \"key_format\" requires a sink with key columns",
                         "remove it, or name the key of an append-only query: WITH (key = 'column')");
  }
  if (format == nullptr || (sink.text && format->key_or_default().kind == streams::FormatKind::kJson)) return {};
  if (format->csv.has_header) {
    return text.error_at(find_option(options, "header")->name.at, SqlState::kInvalidParameterValue,
                         "a sink cannot write a header record", "remove the parameter; each record is one row");
  }
  const columnar::SchemaPtr& schema = sink.plan->schema;
  auto encoder = streams::RowEncoder::make(
      *format,
      {.name = sink.name, .topic = sink.topic, .schema = schema, .columns = schema->fields.size(), .key = sink.record_key()});
  if (!encoder)
    return text.error_at(std::ranges::find_if(options, is_format_option)->value.at, SqlState::kInvalidObjectDefinition,
                         encoder.error().message());
  sink.encoder = std::move(*encoder);
  return {};
}

}  // namespace

bool is_append_only(const PlanNode& plan, const Catalog& catalog) {
  switch (plan.kind) {
    case PlanNode::Kind::kMatch:
    case PlanNode::Kind::kSource: return true;
    case PlanNode::Kind::kView: {
      const ObjectPtr view = catalog.find(plan.name);
      return view != nullptr && view->is_append_only;
    }
    case PlanNode::Kind::kJoin:
      if (plan.keeps_left || plan.keeps_right || plan.temporal) return false;
      [[fallthrough]];
    case PlanNode::Kind::kMap:
    case PlanNode::Kind::kWindow:
    case PlanNode::Kind::kUnnest:
    case PlanNode::Kind::kUnion:
      return std::ranges::all_of(plan.inputs, [&](const PlanPtr& input) { return is_append_only(*input, catalog); });
    default: return false;
  }
}

Result<Prepared> bind_statement(const StatementContext& context, const CreateSinkStatement& statement) {
  const SourceText& text = context.text;
  WEIR_TRY(const auto connector, bind_connector_sink(text, statement));
  WEIR_TRY(const bool exists, check_name_conflict(context, statement.name, ObjectKind::kSink, statement.creation));
  if (exists) return Prepared{"CREATE SINK", CreateSink{context.catalog.find(statement.name.text), {}}, true};
  QueryPlanner planner(text, context.catalog);
  WEIR_TRY(Query query, planner.plan(statement.query));
  TopicOptions where;
  if (connector != nullptr) {
    where.topic = connector->dead_letter_topic;
  } else {
    WEIR_TRY(where, bind_topic_options(text, statement.name, statement.options, true));
  }
  if (const std::string source = reader_of(where.topic, planner.reads(), context.catalog); !source.empty()) {
    return text.error_at(
        context.at, SqlState::kInvalidObjectDefinition,
        fmt::format("a sink cannot write to its own input: \"{}\" reads topic \"{}\"", source, where.topic),
        fmt::format("choose another topic: WITH ({} = '...')", connector != nullptr ? "dead_letter_topic" : "topic"));
  }
  std::vector<Option> state_options;
  std::ranges::copy_if(statement.options, std::back_inserter(state_options), is_state_option);
  WEIR_TRY(const StateOptions options, bind_state_options(text, state_options, statement.emit_on_window_close.has_value()));
  auto object = new_object(context, ObjectKind::kSink, statement.name.text);
  WEIR_TRY(object->on_change, bind_on_change(text, statement.options));
  WEIR_CHECK(set_dataflow_plan(context, statement.query.at, query.plan, options, *object));
  const Option* const named_key = connector == nullptr ? find_option(statement.options, "key") : nullptr;
  WEIR_CHECK(named_key != nullptr ? set_named_sink_key(context, *named_key, *object, query)
                                  : derive_sink_key(context, statement.query.at, *object, connector == nullptr, query));
  // Otherwise the key only partitions the records, and a later row does not replace an earlier one.
  const bool has_unique_key =
      query.is_keyed && named_key == nullptr && !(object->is_append_only && streams::has_final_top_n(*object->physical_plan));
  std::optional<size_t> value;
  if (where.is_text) {
    WEIR_TRY(value, text_column(text, query, where.format_at));
  }
  object->reads = planner.reads();
  if (connector != nullptr) {
    object->dead_letter_topic = std::exchange(where.topic, {});
    connector->is_append_only = !has_unique_key && object->is_append_only;
    connector->can_resume =
        connector->is_append_only && connector->stores_progress() && can_resume_from_offsets(*object, context.catalog);
  }
  object->topic = where.topic;
  CreateSink result{.object = std::move(object), .sink = {}, .partitions = where.partitions};
  result.sink = {.name = statement.name.text, .plan = result.object->physical_plan, .key = std::nullopt, .topic = where.topic};
  if (has_unique_key || (query.is_keyed && connector == nullptr))
    (has_unique_key ? result.sink.key : result.sink.named_key) = std::move(query.key);
  result.sink.connector = connector;
  result.sink.idle_default = idle_default_of(context.catalog);
  result.sink.text = value;
  result.sink.is_transactional = where.is_transactional;
  const Option* const on_delete = find_option(statement.options, "on_delete");
  WEIR_CHECK(bind_on_delete(context, on_delete, result));
  if (connector == nullptr) WEIR_CHECK(bind_sink_format(text, statement.options, result.sink));
  return Prepared{.tag = "CREATE SINK", .what = std::move(result)};
}

}  // namespace weir::sql
