// weir sql load.
#include <unistd.h>

#include <climits>
#include <cstdlib>

#include <fmt/format.h>

#include "weir/cli/any_command.h"
#include "weir/cli/load_response.h"
#include "weir/codec/percent.h"
#include "weir/command/confirm.h"
#include "weir/command/node_client.h"
#include "weir/command/terminal_output.h"
#include "weir/command/whole_file.h"
#include "weir/sql/prepare.h"
#include "weir/sql/schema_names.h"

namespace weir::cli {

using command::NodeArgs;
using command::NodeClient;
using command::read_text_file;
using command::run_node_command;

namespace {

constexpr size_t kSqlBytesMax = 1 << 20;

constexpr std::string_view kLoadPage = R"(weir sql load: deploy a SQL file to a running node

usage: weir sql load FILE | -e SQL [options]

  FILE                        SQL statements, deployed as one unit. Loading the file again replaces the unit:
                              views keep their state wherever possible. A view that has to be rebuilt with loss, or
                              that is no longer in the file, is saved for 30 days, and the previous file restores it
  -e SQL                      run statements outside a unit, such as 'DROP VIEW carts' or 'EXPLAIN SELECT ...'
  --unit NAME                 the unit to replace (default: the file name; an unrelated file with the same name
                              gets its own unit)
  --schema NAME               load a copy into this schema, which is created if needed. The copy reads the real topics
                              and affects nothing outside: it writes only to topics that begin with "NAME.", and
                              its alerts send nothing
  --live                      with --schema: keep the topics, targets and recipients that the file names
  --role NAME                 the role that owns the objects (default: you)
  --dry-run                   list what would happen to each object and outside Weir, and change nothing
  --strict                    fail instead of losing history, dropping an object that the file lacks, or making a
                              sink or an alert rewrite rows, repeat records or send notifications
  --yes, -y                   accept a rebuild with loss without asking: sinks and alerts follow it at once
  --url URL                   the node's HTTP address (default http://localhost:8080)
  {credential options}

If a statement fails, the error shows its line and none of the statements take effect.
)";

struct LoadArgs {
  NodeArgs node;
  std::optional<std::string> file;
  std::optional<std::string> text;
  std::optional<std::string> unit;
  std::optional<std::string> schema;
  std::optional<std::string> role;
  bool is_live = false;
  bool is_dry_run = false;
  bool is_confirmed = false;
  bool is_strict = false;
};

struct LoadRequest {
  std::string sql;
  std::string unit;
  std::string path;  // absolute; empty when the unit was named
  bool is_strict = false;
  bool accepts = false;
  std::string schema = {};
  std::string role = {};
  bool is_live = false;
};

Task<Result<LoadResponse>> post_sql(NodeClient& node, LoadRequest request, bool is_dry_run) {
  std::string query;
  if (!request.unit.empty()) query += "&unit=" + codec::percent_encoded(request.unit);
  if (!request.path.empty()) query += "&file=" + codec::percent_encoded(request.path);
  if (is_dry_run) query += "&dry_run=true";
  if (request.is_strict) query += "&strict=true";
  if (request.accepts) query += "&accept=true";
  if (!request.schema.empty()) query += "&schema=" + codec::percent_encoded(request.schema);
  if (!request.role.empty()) query += "&role=" + codec::percent_encoded(request.role);
  if (request.is_live) query += "&live=true";
  if (!query.empty()) query[0] = '?';
  // An earlier version ignores these parameters, but lacks the route.
  const std::string route = request.schema.empty() && request.role.empty() ? "/sql" : "/sql/load";
  WEIR_CO_TRY(const std::string body, co_await node.call("POST", route + query, std::move(request.sql), "application/sql"));
  co_return parse_load_response(body);
}

// An earlier version ignores the parameter and would execute the text, so it is first tried with one that changes nothing.
Task<Result<bool>> supports_dry_run(NodeClient& node) {
  LoadRequest probe{.sql = "SHOW SINKS", .unit = {}, .path = {}};
  WEIR_CO_TRY(const LoadResponse response, co_await post_sql(node, std::move(probe), true));
  co_return response.is_dry_run;
}

void print_response(const LoadRequest& request, const LoadResponse& response) {
  for (const std::string& warning : response.warnings) report_warning(warning);
  for (const std::string& notice : response.notices) command::report_hint(notice);
  std::vector<std::string> created = sql::outline_of(request.sql).creates;
  for (std::string& name : created) {
    if (!name.starts_with(sql::schema_prefix(request.schema))) name = sql::name_in_schema(request.schema, name);
  }
  fmt::print("{}", command::text_for_output(output_of(response, created)));
}

Task<Result<void>> preview(NodeClient& node, const LoadRequest& request) {
  WEIR_CO_TRY(const bool is_supported, co_await supports_dry_run(node));
  if (!is_supported) co_return fail(ErrorCode::kInvalidArgument, "this server does not support --dry-run; nothing was changed");
  WEIR_CO_TRY(const LoadResponse response, co_await post_sql(node, request, true));
  print_response(request, response);
  co_return Result<void>();
}

// Sets `losses` to what loading and accepting would lose.
Task<Result<void>> find_losses(NodeClient& node, LoadRequest request, std::string& losses) {
  request.accepts = true;
  WEIR_CO_TRY(const bool is_supported, co_await supports_dry_run(node));
  if (!is_supported) co_return Result<void>();
  WEIR_CO_TRY(const LoadResponse response, co_await post_sql(node, request, true));
  losses = losses_of(response);
  co_return Result<void>();
}

// An earlier version ignores the parameter. Its dry run shows that by changes without a description.
Task<Result<void>> require_strict_mode(NodeClient& node, const LoadRequest& request) {
  WEIR_CO_TRY(const bool has_dry_run, co_await supports_dry_run(node));
  if (has_dry_run) {
    WEIR_CO_TRY(const LoadResponse response, co_await post_sql(node, request, true));
    if (response.changes.empty() || !response.changes.front().description.empty()) co_return Result<void>();
  }
  co_return fail(ErrorCode::kInvalidArgument, "this server does not support --strict; nothing was changed");
}

Task<Result<void>> load(NodeClient& node, const LoadRequest& request) {
  if (request.is_strict) WEIR_CO_CHECK(co_await require_strict_mode(node, request));
  WEIR_CO_TRY(const LoadResponse response, co_await post_sql(node, request, false));
  print_response(request, response);
  co_return Result<void>();
}

// Returns an exit code. The prompt runs outside the event loop, so that Ctrl-C has its default effect.
int confirm_rebuild(const NodeArgs& args, LoadRequest& request) {
  std::string losses;
  const int code = run_node_command(args, [&](NodeClient& node) { return find_losses(node, request, losses); });
  if (code != kDone || losses.empty()) return code;
  fmt::print(stderr, "{}", losses);
  request.accepts = command::confirm("Rebuild from the remaining records?", false).value_or(false);
  if (request.accepts) return kDone;
  report("nothing was changed");
  return kFailed;
}

Result<LoadRequest> request_of(const LoadArgs& args) {
  LoadRequest request{.sql = args.text.value_or(""),
                      .unit = args.unit.value_or(""),
                      .path = {},
                      .is_strict = args.is_strict,
                      .accepts = args.is_confirmed,
                      .schema = args.schema.value_or(""),
                      .role = args.role.value_or(""),
                      .is_live = args.is_live};
  if (!args.file) return request;
  WEIR_TRY(request.sql, read_text_file(*args.file, kSqlBytesMax));
  if (args.unit) return request;
  request.unit = args.file->substr(args.file->rfind('/') + 1);
  // The directory is resolved and the file is not: /dev/stdin is the same file at every load.
  const std::string directory = args.file->substr(0, args.file->size() - request.unit.size()) + ".";
  char resolved[PATH_MAX];
  const bool is_resolved = !directory.starts_with("/dev/") && ::realpath(directory.c_str(), resolved) != nullptr;
  request.path = is_resolved ? fmt::format("{}/{}", resolved, request.unit) : *args.file;
  return request;
}

int run_load(const LoadArgs& args) {
  if (args.file.has_value() == args.text.has_value()) {
    report("weir sql load requires either FILE or -e SQL\nsee weir sql load --help");
    return kUsage;
  }
  if (args.unit == "" || args.schema == "" || args.role == "") {
    report(fmt::format("--{} must not be empty", args.unit == "" ? "unit" : args.schema == "" ? "schema" : "role"));
    return kUsage;
  }
  if (args.is_live && !args.schema) {
    report("--live requires --schema");
    return kUsage;
  }
  Result<LoadRequest> request = request_of(args);
  if (!request) {
    report(request.error());
    return kFailed;
  }
  if (args.is_dry_run) return run_node_command(args.node, [&](NodeClient& node) { return preview(node, *request); });
  const bool can_ask = !args.is_confirmed && !args.is_strict && ::isatty(STDIN_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1;
  // Queries and INSERT rebuild nothing, and have no dry run.
  if (can_ask && !sql::outline_of(request->sql).has_query) {
    if (const int code = confirm_rebuild(args.node, *request); code != kDone) return code;
  }
  return run_node_command(args.node, [&](NodeClient& node) { return load(node, *request); });
}

void declare_load(OptionList& options, LoadArgs& args) {
  options.text("file", args.file);
  options.text("-e,--execute", args.text);
  options.text("--unit", args.unit);
  options.text("--schema", args.schema);
  options.text("--role", args.role);
  options.flag("--live", args.is_live);
  options.flag("--dry-run", args.is_dry_run);
  options.flag("--strict", args.is_strict);
  options.flag("-y,--yes", args.is_confirmed);
  command::add_node_options(options, args.node);
}

}  // namespace

extern constinit const Command kSqlLoadCommand{"sql load", kLoadPage, &command::action<declare_load, run_load>};

}  // namespace weir::cli
