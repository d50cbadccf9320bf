#include "weir/console/sql_parameters.h"

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/codec/json_writer.h"
#include "weir/console/json.h"
#include "weir/engine/complete_results.h"
#include "weir/engine/request.h"
#include "weir/http/text.h"
#include "weir/sql/statement_effects.h"

namespace weir::console {
namespace {

constexpr size_t kFilePathBytesMax = 4096;

// An invalid value is an error, because treating it as false would execute the statements.
Result<bool> boolean_parameter(const http::Request& request, std::string_view name) {
  const std::string* const value = request.parameter(name);
  if (value == nullptr || *value == "false") return false;
  if (*value == "true") return true;
  return fail(SqlState::kInvalidParameterValue,
              fmt::format("{} must be true or false, not \"{}\"", name, http::sanitize_utf8(*value)));
}

}  // namespace

Result<engine::ExecuteOptions> execute_options_of(const http::Request& request) {
  engine::ExecuteOptions options;
  WEIR_TRY(options.dry_run, boolean_parameter(request, "dry_run"));
  WEIR_TRY(options.is_strict, boolean_parameter(request, "strict"));
  WEIR_TRY(options.accepts, boolean_parameter(request, "accept"));
  if (const std::string* const unit = request.parameter("unit")) options.unit = *unit;
  if (const std::string* const file = request.parameter("file")) options.origin = http::sanitize_utf8(*file);
  if (const std::string* const version = request.parameter("if_version")) {
    if (version->empty()) return fail(SqlState::kInvalidParameterValue, "if_version must not be empty");
    options.if_version = *version;
  }
  if (options.origin.size() > kFilePathBytesMax)
    return fail(SqlState::kInvalidParameterValue, fmt::format("file must be a path of at most {} bytes", kFilePathBytesMax));
  return options;
}

Task<Result<void>> check_read_only(EngineAccess* engine, const http::Request* request, std::string_view sql) {
  WEIR_CO_TRY(const bool is_read_only, boolean_parameter(*request, "read_only"));
  Result<void> checked;
  const auto check = [&] { checked = sql::require_read_only(sql); };
  if (is_read_only) WEIR_CO_CHECK(co_await engine->compute(sql.size(), check, request->gone));
  co_return checked;
}

Result<bool> requires_complete_results(const http::Request& request) {
  return boolean_parameter(request, engine::kRequireCompleteResults);
}

Result<void> apply_setting_parameters(const http::Request& request, const RegisteredStatement& statement) {
  WEIR_TRY(const bool is_required, requires_complete_results(request));
  WEIR_TRY(const bool is_live, boolean_parameter(request, "live"));
  const std::string* const schema = request.parameter("schema");
  if (is_live && schema == nullptr) return fail(SqlState::kInvalidParameterValue, "live requires a schema");
  if (schema != nullptr && (schema->empty() || *schema == sql::kPublicSchema))
    return fail(SqlState::kInvalidParameterValue, "schema must name a schema other than public");
  if (statement.request() == nullptr) return {};
  sql::SessionContext& session = statement.request()->session;
  if (is_required) session.settings.emplace(engine::kRequireCompleteResults, "on");
  if (const std::string* const role = request.parameter("role")) session.settings.emplace("role", http::sanitize_utf8(*role));
  if (schema != nullptr) session.load = sql::SchemaLoad{http::sanitize_utf8(*schema), is_live};
  return {};
}

std::string changes_json(const std::vector<engine::StatementResult>& results, bool is_dry_run) {
  codec::JsonWriter json;
  json.begin_object();
  if (is_dry_run) json.field("dry_run", true);
  if (results.empty()) return json.end_object().take();
  const engine::StatementResult& last = results.back();
  if (!last.unit.empty()) json.field("unit", last.unit);
  if (last.changes.empty()) return json.end_object().take();
  json.key("changes").begin_array();
  for (const engine::ObjectChange& change : last.changes) {
    json.begin_object()
        .field("name", change.name)
        .field("kind", name_of(change.kind))
        .field("action", engine::name_of(change.action));
    json.field("loses_records", change.loses_records).field("loss", null_if_empty(change.loss));
    json.field("from_now_on", change.is_from_now_on)
        .field("saved", change.is_saved)
        .field("old_name", null_if_empty(change.old_name));
    json.field("effect", null_if_empty(engine::name_of(change.effect))).field("target", null_if_empty(change.target));
    json.field("rows_max", change.rows_max < 0 ? std::nullopt : std::optional(change.rows_max));
    if (!change.start.empty()) {
      json.field("start", change.start);
      json.field("messages_at_once", change.messages_at_once < 0 ? std::nullopt : std::optional(change.messages_at_once));
    }
    json.key("description").array(change.description).end_object();
  }
  return json.end_array().end_object().take();
}

}  // namespace weir::console
