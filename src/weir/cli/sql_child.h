// The SQL process of `weir serve`: how the broker launches it, and its main function. It is not a command for users.
#pragma once

#include <memory>
#include <string_view>

#include "weir/node/config.h"
#include "weir/runtime/real/process.h"

namespace weir::cli {

// The command-line argument that selects the SQL process and identifies it in ps.
inline constexpr std::string_view kSqlChildArgument = "--sql-process";

// The SQL process receives the configuration that the broker read, so later changes to the files have no effect.
struct SqlChildInput {
  node::ConfigInput config;
  LogLevel log_level = LogLevel::kInfo;
  runtime::LogFormat log_format = runtime::LogFormat::kText;
};

std::unique_ptr<runtime::ChildLauncher> make_sql_launcher(runtime::RealProcess& process, const SqlChildInput& input);

// Runs the SQL process and returns its exit code.
int sql_child_main(int64_t started_ns);

}  // namespace weir::cli
