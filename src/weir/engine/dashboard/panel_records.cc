#include "weir/engine/dashboard/panel_records.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "weir/codec/json_writer.h"
#include "weir/engine/dashboard/dashboard_json.h"
#include "weir/engine/query/topic_history.h"
#include "weir/engine/query/view_pins.h"
#include "weir/engine/topic_configs.h"
#include "weir/sql/replayed_source.h"
#include "weir/streams/source/source_columns.h"
#include "weir/streams/source/source_fields.h"

namespace weir::engine {
namespace {

constexpr size_t kSourceRecordBytesMax = size_t{64} << 20;  // of a response

const columnar::Value& record_summary(const StatementResult& result, sql::RecordColumn column) {
  return result.rows->rows.front()[static_cast<size_t>(column)];
}

int64_t record_summary_count(const StatementResult& result, sql::RecordColumn column) {
  return std::get<int64_t>(record_summary(result, column).datum);
}

// `names` and everything that they are computed from.
std::vector<std::string> with_all_inputs(std::vector<std::string> names, const sql::Catalog& catalog) {
  for (size_t i = 0; i < names.size(); ++i) {
    const sql::ObjectPtr object = catalog.find(names[i]);
    if (object == nullptr || !object->topic.empty()) continue;
    for (const std::string& read : object->reads) {
      if (std::ranges::find(names, read) == names.end()) names.push_back(read);
    }
  }
  return names;
}

// The columns of `source` that the panel and its views decode.
std::vector<size_t> columns_of_panel(const streams::SourceDefinition& source, const sql::Prepared& panel,
                                     const sql::Catalog& catalog) {
  std::vector<size_t> columns = streams::columns_read(*std::get<sql::SelectRows>(panel.what).plan, source.name);
  for (const std::string& name : panel.reads) {
    const sql::ObjectPtr view = catalog.find(name);
    if (view == nullptr || view->kind != sql::ObjectKind::kMaterializedView || view->logical_plan == nullptr) continue;
    const streams::PlanPtr& plan = view->physical_plan != nullptr ? view->physical_plan : view->logical_plan;
    for (const size_t column : streams::columns_read(*plan, source.name)) columns.push_back(column);
  }
  columns.insert(columns.end(), source.key.begin(), source.key.end());
  if (source.time_column) columns.push_back(*source.time_column);
  return streams::with_dependencies(source, std::move(columns));
}

// Makes the other columns NULL, so that an invalid field in them skips no record. Returns whether there are any.
bool decode_only(const std::vector<size_t>& columns, streams::SourceDefinition& source) {
  if (source.on_error != nullptr || source.is_plain) return false;  // all readers skip the same records
  streams::SourceFields fields = source.fields != nullptr ? *source.fields : streams::SourceFields();
  fields.computed.resize(source.declared);
  for (size_t i = fields.layout.size(); i < source.declared; ++i)
    fields.layout.emplace_back().name = source.schema->fields[i].name;
  // A ROW needs its fields, and a field its ROW.
  std::set<size_t> kept(columns.begin(), columns.end());
  for (size_t i = 0; i < source.declared; ++i) {
    if (kept.contains(fields.layout[i].parent.value_or(i))) kept.insert(i);
  }
  bool has_others = false;
  for (size_t i = source.declared; i-- > 0;) {
    if (kept.contains(i)) {
      kept.insert(fields.layout[i].parent.value_or(i));
      continue;
    }
    fields.layout[i] = {columnar::JsonColumn::Kind::kNone, source.schema->fields[i].name, std::nullopt};
    fields.computed[i] = columnar::make_literal({source.schema->fields[i].type, {}});
    has_others = true;
  }
  if (has_others) source.fields = std::make_shared<const streams::SourceFields>(std::move(fields));
  return has_others;
}

// Replaces each record of `listed` by the same one of `complete`. Returns whether all were found.
bool complete_records(ViewRows& listed, const ViewRows& complete) {
  constexpr auto kFirst = static_cast<size_t>(sql::RecordColumn::kRecord);
  using Values = std::vector<columnar::Value>;
  const auto position = [](const Values& row) {
    return std::pair(std::get<int64_t>(row[kFirst].datum), std::get<int64_t>(row[kFirst + 1].datum));
  };
  std::map<std::pair<int64_t, int64_t>, const Values*> records;
  for (const Values& row : complete.rows) {
    if (!row[kFirst].is_null()) records.emplace(position(row), &row);
  }
  bool has_all = true;
  for (Values& row : listed.rows) {
    if (row[kFirst].is_null()) continue;
    const auto record = records.find(position(row));
    if (record == records.end())
      has_all = false;
    else
      std::copy(record->second->begin() + kFirst, record->second->end(), row.begin() + kFirst);
  }
  return has_all;
}

void add_source_records(codec::JsonWriter& json, const StatementResult& result, size_t bytes_max) {
  constexpr auto kFirst = static_cast<size_t>(sql::RecordColumn::kRecord);
  columnar::Schema schema = result.rows->schema;
  schema.fields.erase(schema.fields.begin(), schema.fields.begin() + kFirst);
  json.field("total", record_summary_count(result, sql::RecordColumn::kTotal));
  json.field("uses", record_summary_count(result, sql::RecordColumn::kUses));
  json.key("columns").raw(columns_json(schema)).key("rows").begin_array();
  const size_t end = json.size() + bytes_max;
  for (const std::vector<columnar::Value>& values : result.rows->rows) {
    if (values[kFirst].is_null() || json.size() > end) break;
    json.begin_array();
    for (size_t i = kFirst; i < values.size(); ++i) {
      std::string cell;
      append_json_cell(cell, values[i]);
      json.raw(cell);
    }
    json.end_array();
  }
  json.end_array();
}

std::string source_records_json(const std::vector<StatementResult>& results, const std::vector<std::string>& topics,
                                const std::set<std::string>& notes, bool has_column) {
  // Each source has its own query, and so its own end offsets.
  const auto different = std::ranges::find_if(results, [](const StatementResult& result) {
    const columnar::Value& is_equal = record_summary(result, sql::RecordColumn::kIsEqual);
    return is_equal.is_null() || !std::get<bool>(is_equal.datum);
  });
  const StatementResult& summary = different == results.end() ? results.front() : *different;
  const int64_t matches = record_summary_count(summary, sql::RecordColumn::kMatches);
  std::string value;
  append_json_cell(value, record_summary(summary, sql::RecordColumn::kValue));
  codec::JsonWriter json;
  json.begin_object().key("recomputed").begin_object().field("rows", matches).field("is_equal", different == results.end());
  if (has_column && matches == 1) json.key("value").raw(value);
  json.end_object().key("warnings").array(notes).key("sources").begin_array();
  for (size_t i = 0; i < results.size(); ++i) {
    add_source_records(json.begin_object().field("topic", topics[i]), results[i], kSourceRecordBytesMax / results.size());
    json.end_object();
  }
  return json.end_array().end_object().take();
}

}  // namespace

Task<Result<PanelRecords::Found>> PanelRecords::find(const sql::SelectedRow* row) {
  WEIR_CO_TRY(sql::RecordQueries planned, sql::plan_record_queries(panel_, *row, *queries_.visible_catalog));
  Found found{std::move(planned)};
  queries_.statements = found.planned.statements;
  WEIR_CO_TRY(found.results, co_await service_.execute_all(&queries_, stop_.token()));
  if (std::ranges::all_of(found.results, [](const StatementResult& one) { return one.rows->warnings.empty(); })) co_return found;

  // The list has all columns, so it may have skipped records that the panel counts.
  PreparedQueries narrow = queries_;
  std::set<std::string> sources;
  const auto add_source = [&](const streams::PlanNode& step) {
    if (step.kind == streams::PlanNode::Kind::kSource) sources.insert(step.name);
  };
  for (const sql::Prepared& one : narrow.statements) visit_steps_once(*std::get<sql::SelectRows>(one.what).plan, add_source);
  if (std::ranges::any_of(sources, [](const std::string& name) { return sql::parse_leaf_name(name).as_of_us.has_value(); }))
    co_return found;
  for (const streams::SourceDefinition& topic : narrow.topics) sources.erase(topic.name);
  for (const std::string& name : sources) {
    const streams::SourceDefinition* const source = store_.objects().definitions.source(name);
    if (source == nullptr) continue;
    for (const sql::Prepared& statement : narrow.statements)
      WEIR_CO_CHECK(check_as_planned(*std::get<sql::SelectRows>(statement.what).plan, name, store_.objects().catalog));
    narrow.topics.emplace_back(*source).late_topic.clear();
  }
  bool is_narrower = false;
  for (streams::SourceDefinition& source : narrow.topics)
    is_narrower = decode_only(columns_of_panel(source, panel_.statement, *queries_.visible_catalog), source) || is_narrower;
  if (!is_narrower) co_return found;
  WEIR_CO_TRY(std::vector<StatementResult> counted, co_await service_.execute_all(&narrow, stop_.token()));
  const auto complete = [&] {
    for (size_t i = 0; i < counted.size(); ++i) {
      if (!complete_records(*counted[i].rows, *found.results[i].rows))
        found.planned.notes.emplace("In a record with an invalid field, the columns that the panel does not read are null.");
    }
    found.results = std::move(counted);
  };
  WEIR_CO_CHECK(co_await context_.query_pool.submit(queries_.caller.principal.text(), QueryPool::Priority::kShort, complete, {}));
  co_return found;
}

Task<Result<std::vector<std::string>>> PanelRecords::check_topics(sql::RecordQueries* planned) {
  constexpr Duration kOffsetsTimeMax = 30s;
  std::vector<std::string> topics;
  for (const std::string& name : planned->sources) {
    const auto direct = std::ranges::find(queries_.topics, name, &streams::SourceDefinition::name);
    const auto* const known = direct != queries_.topics.end() ? &*direct : store_.objects().definitions.source(name);
    if (known == nullptr) co_return fail(SqlState::kUndefinedTable, fmt::format("relation \"{}\" no longer exists", name));
    const streams::SourceDefinition source = *known;
    topics.push_back(source.topic);
    const client::Patience patience{Deadline::at(context_.env.executor.now() + kOffsetsTimeMax), stop_.token()};
    const Result<void> retained = co_await check_log_starts(&context_.cluster, &source, patience);
    // Finding the gaps of compaction reads the whole topic.
    const auto configs = co_await read_topic_configs(&context_.cluster, source.topic, patience);
    Result<void> complete;
    if (!configs || configs->value("cleanup.policy") != "delete")
      complete = co_await check_not_compacted(&context_.cluster, &source, INT64_MAX, patience);
    for (const Result<void>* const check : {&retained, &std::as_const(complete)}) {
      if (*check) continue;
      if (check->error().sql_state() != SqlState::kObjectNotInPrerequisiteState) co_return fail(check->error());
      planned->notes.insert(fmt::format("{} has removed records of topic \"{}\". If the value includes any, they are not listed.",
                                        check == &retained ? "Retention or deletion" : "Compaction", source.topic));
    }
    if (source.range.starts_at_log_end)
      planned->notes.insert(fmt::format("Source \"{}\" starts at the latest offset, but older records are listed too.", name));
  }
  co_return topics;
}

Task<Result<std::string>> PanelRecords::read_until_stopped(sql::SelectedRow row) {
  const sql::Catalog catalog = store_.objects().catalog;
  // The plan comes from the catalog that the caller saw, which may be older.
  panel_.statement.reads = with_all_inputs(with_all_inputs(panel_.statement.reads, *queries_.visible_catalog), catalog);
  queries_.statements = {panel_.statement};
  const Result<void> allowed = co_await privileges_.require(&queries_.caller, record_privileges(panel_.statement, catalog));
  if (!allowed) {
    co_return fail(Error(allowed.error().code(),
                         "permission denied: source records require READ on everything that the panel is computed from")
                       .with(SqlState::kInsufficientPrivilege));
  }
  WEIR_CO_TRY(Found found, co_await find(&row));
  if (const int64_t matches = record_summary_count(found.results.front(), sql::RecordColumn::kMatches); matches != 1) {
    row.compares_all_cells = true;
    WEIR_CO_TRY(Found exact, co_await find(&row));
    const int64_t fewer = record_summary_count(exact.results.front(), sql::RecordColumn::kMatches);
    if (fewer > 0 && (matches == 0 || fewer < matches)) found = std::move(exact);
  }
  WEIR_CO_TRY(const std::vector<std::string> topics, co_await check_topics(&found.planned));
  std::vector<WarningSubject> views;
  for (const std::string& name : panel_.statement.reads) {
    const sql::ObjectPtr object = store_.objects().catalog.find(name);
    if (object != nullptr && object->kind == sql::ObjectKind::kMaterializedView) views.push_back(warnings_.subject(name));
  }
  const Warnings warnings = co_await warnings_.all(std::move(views), &queries_.caller);
  found.planned.notes.insert(warnings.begin(), warnings.end());
  for (const StatementResult& result : found.results)
    found.planned.notes.insert(result.rows->warnings.begin(), result.rows->warnings.end());
  std::string json;
  const auto format = [&] { json = source_records_json(found.results, topics, found.planned.notes, row.column.has_value()); };
  WEIR_CO_CHECK(co_await context_.query_pool.submit(queries_.caller.principal.text(), QueryPool::Priority::kShort, format, {}));
  co_return json;
}

Task<Result<std::string>> PanelRecords::read(DashboardQuery::Records wanted, Duration time_max) {
  runtime::TaskGroup running(context_.env.executor);
  Result<std::string> json;
  const auto run = [](PanelRecords* self, sql::SelectedRow row, Result<std::string>* result) -> Task<void> {
    *result = co_await self->read_until_stopped(std::move(row));
  };
  running.spawn(run, this, sql::SelectedRow{std::move(wanted.row), wanted.column, wanted.limit}, &json);
  (void)co_await running.join(Deadline::at(context_.env.executor.now() + time_max));
  if (running.empty()) co_return json;
  stop_.request_stop();
  (void)co_await running.join();
  co_return fail(SqlState::kQueryCanceled, fmt::format("the search for the source records took longer than {} s",
                                                       std::chrono::ceil<std::chrono::seconds>(time_max).count()));
}

}  // namespace weir::engine
