#include "weir/console/sql_parameters.h"

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/codec/json.h"
#include "weir/http/text.h"
#include "weir/sql/statement_effects.h"

namespace weir::console {
namespace {

constexpr size_t kFilePathBytesMax = 4096;

// A value that is not understood is an error: taking it for false would execute the text.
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
  if (const std::string* const unit = request.parameter("unit")) options.unit = *unit;
  if (const std::string* const file = request.parameter("file")) options.origin = http::sanitize_utf8(*file);
  if (options.origin.size() > kFilePathBytesMax)
    return fail(SqlState::kInvalidParameterValue, fmt::format("file must be a path of at most {} bytes", kFilePathBytesMax));
  return options;
}

Result<void> check_read_only(const http::Request& request, std::string_view sql) {
  WEIR_TRY(const bool is_read_only, boolean_parameter(request, "read_only"));
  return is_read_only ? sql::require_read_only(sql) : Result<void>();
}

std::string change_members(const std::vector<engine::StatementResult>& results, bool is_dry_run) {
  std::string json = is_dry_run ? R"(,"dry_run":true)" : "";
  if (results.empty()) return json;
  const engine::StatementResult& last = results.back();
  if (!last.unit.empty()) json += R"(,"unit":)" + codec::json_string(last.unit);
  if (last.changes.empty()) return json;
  json += R"(,"changes":[)";
  for (const engine::ObjectChange& change : last.changes) {
    json += fmt::format(R"({}{{"name":{},"kind":"{}","action":"{}","loses_records":{}}})", json.ends_with('[') ? "" : ",",
                        codec::json_string(change.name), change.kind, engine::name_of(change.action), change.loses_records);
  }
  return json + "]";
}

}  // namespace weir::console
