// weir sql export.
#include <fmt/format.h>

#include "weir/command/command.h"
#include "weir/command/report.h"
#include "weir/command/terminal_output.h"
#include "weir/command/whole_file.h"
#include "weir/sql/flink/flink_export.h"

namespace weir::cli {
namespace {

constexpr size_t kExportedBytesMax = 1 << 20;

constexpr std::string_view kSqlExportPage = R"(weir sql export: translate a SQL file for another engine

usage: weir sql export --to flink FILE [options]

Prints a script for Flink's SQL client that reads and writes the same topics. Each materialized view is written to a topic
with its name. Alerts are skipped. Comments say where Flink's results differ. No server is contacted.

  FILE                        the SQL file, as for weir sql load
  --to ENGINE                 flink
  -b, --bootstrap-server LIST the brokers that the script connects to (default localhost:9092)

exit codes: 0 done, 1 the file has an error or uses something that Flink lacks, 2 usage error

example
  weir sql export --to flink shop.sql > shop-flink.sql
)";

struct SqlExportArgs {
  std::optional<std::string> file;
  std::optional<std::string> engine;
  std::optional<std::string> bootstrap_servers;
};

Result<std::string> exported_script(const SqlExportArgs& args) {
  WEIR_TRY(const std::string text, command::read_text_file(*args.file, kExportedBytesMax));
  return sql::export_to_flink(text, args.bootstrap_servers.value_or("localhost:9092"));
}

int run_sql_export(const SqlExportArgs& args) {
  if (!args.file || args.engine != "flink") {
    command::report("weir sql export requires --to flink and FILE\nsee weir sql export --help");
    return command::kUsage;
  }
  const Result<std::string> script = exported_script(args);
  if (!script) {
    command::report(script.error());
    return command::kFailed;
  }
  fmt::print("{}", command::text_for_output(*script));
  return command::kDone;
}

void declare_sql_export(command::OptionList& options, SqlExportArgs& args) {
  options.text("file", args.file);
  options.text("--to", args.engine);
  options.text("-b,--bootstrap-server", args.bootstrap_servers);
}

}  // namespace

extern constinit const command::Command kSqlExportCommand{"sql export", kSqlExportPage,
                                                          &command::action<declare_sql_export, run_sql_export>};

}  // namespace weir::cli
