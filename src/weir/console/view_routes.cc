#include "weir/console/view_routes.h"

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/codec/json_writer.h"
#include "weir/console/json.h"
#include "weir/console/json_list.h"
#include "weir/console/sql_error.h"
#include "weir/console/sql_parameters.h"
#include "weir/console/sql_results.h"
#include "weir/console/sql_text.h"
#include "weir/engine/complete_results.h"
#include "weir/engine/view_warnings.h"
#include "weir/http/json_response.h"

namespace weir::console {
namespace {

Result<engine::Engine::ReadQuery> query_of(const http::Request& request) {
  engine::Engine::ReadQuery query{
      .view = request.path_value("name"), .equals = {}, .order = {}, .limit = ViewRoutes::kRowsDefault};
  for (const auto& [name, value] : request.parameters) {
    if (name == "limit") {
      WEIR_TRY(query.limit, parse_limit(value, ViewRoutes::kRowsMax));
    } else if (name == "order") {
      const bool descending = value.starts_with('-');
      query.order.push_back({.column = value.substr(descending ? 1 : 0), .descending = descending});
    } else if (name != engine::kRequireCompleteResults) {
      query.equals.emplace_back(name, value);
    }
  }
  return query;
}

class RowList final : public JsonList {
 public:
  RowList(EngineAccess& engine, std::string begin, engine::ViewRows found)
      : JsonList(std::move(begin), "]}"), engine_(engine), found_(std::move(found)), writer_(found_.schema) {}

  size_t longest_bytes() const { return longest_bytes_; }
  Task<std::string> next(runtime::StopToken gone) override {
    std::string piece;
    const auto format = [&] { piece = read_piece(); };
    (void)co_await engine_.compute(longest_bytes_, format, std::move(gone));
    co_return piece;
  }

 private:
  bool add_item(std::string& out) override {
    if (next_ == found_.rows.size()) return false;
    // Freed row by row, because freeing a million rows at once would stall the shard.
    const std::vector<columnar::Value> row = std::move(found_.rows[next_++]);
    writer_.add(out, row);
    return true;
  }

  EngineAccess& engine_;
  engine::ViewRows found_;
  const size_t longest_bytes_ = longest_row_bytes(found_);
  RowWriter writer_;
  size_t next_ = 0;
};

void add_flow_fields(codec::JsonWriter& json, const engine::ObjectStatus& object) {
  const engine::ObjectFlow& flow = object.flow;
  const auto known = [](int64_t number) { return number < 0 ? std::nullopt : std::optional(number); };
  json.key("inputs").array(flow.inputs).field("topic", null_if_empty(flow.topic));
  json.field("dead_letter_topic", null_if_empty(flow.dead_letter_topic)).field("paused", flow.is_paused);
  json.field("lag_records", known(object.has_job() && !flow.is_paused ? object.job.records_lag : -1));
  json.field("input_rows", known(flow.input_rows)).field("unsent", object.unsent);
  json.field("memory_bytes", known(flow.memory_bytes)).field("spilled_bytes", known(flow.spilled_bytes));
  json.field("late_topic", null_if_empty(flow.late_topic)).key("watermarks").begin_array();
  for (const streams::SourceTime& time : object.has_job() ? object.job.sources : std::vector<streams::SourceTime>()) {
    json.begin_object().field("source", time.source);
    json.field("watermark_ms", time.watermark == streams::kNoTime ? std::nullopt : std::optional(time.watermark / 1000));
    json.field("idle", time.is_idle).field("partition", known(time.partition));
    json.field("held_back_ms", time.held_back_us / 1000).end_object();
  }
  json.end_array();
}

std::string json_of_watermark(streams::TimestampUs watermark) {
  if (watermark == streams::kNoTime) return "null";
  return columnar::json_of({.type = {.kind = columnar::TypeKind::kTimestamptz}, .datum = watermark});
}

}  // namespace

Result<size_t> parse_limit(std::string_view text, size_t maximum) {
  if (const auto limit = parse_integer<size_t>(text, {.max = maximum})) return *limit;
  return fail(ErrorCode::kInvalidArgument, fmt::format("limit must be an integer from 0 to {}, not \"{}\"", maximum, text));
}

void ViewRoutes::add_routes(http::Router& router) {
  router.add("POST", "/sql", *this, &ViewRoutes::run_sql, sql_body());
  // An earlier release lacks this route. On /sql, it would ignore `schema` and change the objects of public.
  router.add("POST", "/sql/load", *this, &ViewRoutes::run_sql, sql_body());
  router.add("GET", "/views", *this, &ViewRoutes::list);
  router.add("GET", "/views/{name}", *this, &ViewRoutes::rows);
}

Task<http::Response> ViewRoutes::run_sql(http::Request request) {
  Result<engine::ExecuteOptions> options = execute_options_of(request);
  if (!options) co_return sql_error(options.error());
  Result<std::string> sql = sql_of(request);
  if (!sql) co_return sql_error(sql.error());
  const Result<void> allowed = co_await check_read_only(&engine_, &request, *sql);
  if (!allowed) co_return sql_error(allowed.error());
  const std::unique_ptr<RegisteredStatement> listed = engine_.register_statement(*sql, request.peer, request.gone);
  if (const Result<void> applied = apply_setting_parameters(request, *listed); !applied) co_return sql_error(applied.error());
  options->request = listed->request();
  auto results = co_await engine_.execute(std::move(*sql), *options);
  if (!results) co_return sql_error(results.error());
  listed->complete();
  co_return co_await results_response(&engine_, std::move(*results), options->dry_run, request.gone);
}

Task<http::Response> ViewRoutes::list(http::Request request) {
  const auto objects = co_await engine_.objects();
  if (!objects) co_return http::json_error(objects.error());
  bool has_flow = false;
  for (const auto& [name, value] : request.parameters) {
    if (name != "flow") continue;
    if (value != "true" && value != "false")
      co_return http::json_error(Error(ErrorCode::kInvalidArgument, "flow must be true or false"));
    has_flow = value == "true";
  }
  codec::JsonWriter json;
  json.begin_object().key("objects").begin_array();
  for (const engine::ObjectStatus& object : *objects) {
    codec::JsonWriter line;
    line.begin_object()
        .field("name", object.name)
        .field("kind", name_of(object.kind))
        .field("unit", object.unit)
        .field("sql", object.sql);
    line.field("job", null_if_empty(object.job_name)).field("owner", null_if_empty(object.job_owner));
    line.key("warnings").array(object.warnings);
    line.field("rows", object.kind == sql::ObjectKind::kTable ? std::nullopt : std::optional(object.rows));
    line.field("state", state_of(object));
    line.field("reason", null_if_empty(reason_of(object)));
    if (!object.warnings.empty()) line.key("warning_objects").raw(json_of_warnings(object.warning_objects));
    if (object.connector) line.key("connector").raw(json_of_connector(*object.connector));
    if (const int64_t since_ms = engine::retrying_since_ms(object.job, object.connector ? &*object.connector : nullptr))
      line.field("failing_since_ms", since_ms);
    if (object.dead_letters) line.field("dead_letters", *object.dead_letters);
    if (has_flow) {
      add_flow_fields(line, object);
    } else if (!object.job.frontier.positions.empty()) {
      line.key("offsets").begin_array();
      for (const streams::Position& position : object.job.frontier.positions) {
        line.begin_object().field("topic_id", fmt::to_string(position.topic)).field("partition", position.partition);
        line.field("offset", position.next).end_object();
      }
      line.end_array();
    }
    line.end_object();
    json.raw("\n" + line.take());  // one object per line
  }
  co_return http::json_response(json.end_array().end_object().take());
}

Task<http::Response> ViewRoutes::rows(http::Request request) {
  const Result<engine::Engine::ReadQuery> query = query_of(request);
  if (!query) co_return http::json_error(query.error());
  const Result<bool> is_strict = requires_complete_results(request);
  if (!is_strict) co_return sql_error(is_strict.error());
  std::vector<Result<engine::ViewRows>> results = co_await engine_.read({*query});
  if (!results.front()) co_return http::json_error(results.front().error());
  engine::ViewRows found = std::move(*results.front());
  const Result<void> complete = *is_strict ? engine::require_complete_result(found.warnings) : Result<void>();
  if (!complete) co_return sql_error(complete.error());
  codec::JsonWriter json;
  json.begin_object().field("view", query->view).field("epoch", found.frontier.epoch);
  json.key("watermark").raw(json_of_watermark(found.frontier.watermark)).key("key").begin_array();
  for (const size_t column : found.key) json.value(found.schema.fields[column].name);
  json.end_array();
  if (!found.warnings.empty()) json.field("warning", engine::warnings_text(found.warnings));
  if (!found.warnings.empty() && !found.warning_objects.empty())
    json.key("warning_objects").raw(json_of_warnings(found.warning_objects));
  std::string begin = json.key("rows").begin_array().end_array().end_object().take();
  begin.resize(begin.size() - 2);  // RowList writes the rows and the closing "]}"
  const size_t count = found.rows.size();
  auto list = std::make_unique<RowList>(engine_, std::move(begin), std::move(found));
  const size_t bytes = count * list->longest_bytes();
  http::Response response;
  const auto format = [&] { response = list_response(std::move(list), count, bytes); };
  const Result<void> formatted = co_await engine_.compute(list->longest_bytes(), format, request.gone);
  co_return formatted ? std::move(response) : http::json_error(formatted.error());
}

}  // namespace weir::console
