// weir sql, weir sql jobs and weir sql move.
#include <unistd.h>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/command/client_command.h"
#include "weir/command/client_properties.h"
#include "weir/command/command.h"
#include "weir/command/data_dir.h"
#include "weir/command/node_client.h"
#include "weir/command/report.h"
#include "weir/command/saved_login.h"
#include "weir/command/words.h"
#include "weir/postgres/quote.h"
#include "weir/shell/find_server.h"
#include "weir/shell/history_file.h"
#include "weir/shell/shell.h"

namespace weir::shell {

using command::Command;
using command::kDone;
using command::kFailed;
using command::kInterrupted;
using command::kUsage;
using command::OptionList;
using command::report;

namespace {

constexpr Duration kRemoteConnectTimeout = 5s;

constexpr std::string_view kSqlPage = R"(weir sql: run SQL on a running node

usage: weir sql [options]                     open an interactive shell with history and completion
       weir sql -c 'SELECT ...' [options]     run statements and exit
       weir sql -f FILE [options]             run a file and exit
       weir sql load FILE [options]           deploy a file, replacing the objects of its previous version
       weir sql run FILE [options]            run the views and alerts of a file against any Kafka cluster
       weir sql test FILE... [options]        check the views and alerts of files against expected results
       weir sql jobs [options]                show where each job runs
       weir sql move JOB NODE [options]       move a job to another node

  -c, --command SQL           statements to run; repeatable
  -f, --file FILE             file to run; repeatable; - means standard input, which is also the default when
                              standard input is not a terminal
  --server HOST:PORT          the node's weir.postgres.listener (default: a node running on this machine)
  {credential options}
  --format FORMAT             table, expanded, tabs (tab-separated, NULL as \N), csv (with a header line) or
                              json (one object per line); default: table on a terminal, otherwise tabs
  --json                      same as --format json

A file stops at the first error, with exit code 1; earlier statements are not rolled back. Consecutive CREATE and
DROP statements are applied atomically. To update the views of a file that has changed, use weir sql load.

examples
  weir sql -c 'SELECT * FROM topics.shop LIMIT 10'
  weir sql --format csv -c 'SELECT * FROM revenue' > revenue.csv
  count=$(weir sql -c 'SELECT count(*) FROM topics.shop')

See docs/sql.md for the SQL reference. In the shell, \? lists the backslash commands.
)";

constexpr std::string_view kSqlJobsPage = R"(weir sql jobs: show where each SQL job runs

usage: weir sql jobs [options]

Runs SHOW JOBS, which lists each job with its objects, state, owner, standbys, lag and the replicas of its state.

  --server HOST:PORT          the weir.postgres.listener of any node (default: a node running on this machine)
  {credential options}
  --format FORMAT             table, expanded, tabs, csv or json, as for weir sql
  --json                      same as --format json

example
  weir sql jobs --server node2:5433
)";

constexpr std::string_view kSqlMovePage = R"(weir sql move: move a SQL job to another node

usage: weir sql move JOB NODE [options]

Runs ALTER JOB ... MOVE TO. The job keeps running until the destination has its state, and returns there whenever that
node is available. Jobs that are connected to it by views move with it.

  JOB                         a job number, or the name of a materialized view, sink, alert or source with a connector
  NODE                        a node ID, a member of weir sql run --group, or default to remove an earlier choice
  --server HOST:PORT          the weir.postgres.listener of any node (default: a node running on this machine)
  {credential options}
  --format FORMAT             table, expanded, tabs, csv or json, as for weir sql
  --json                      same as --format json

examples
  weir sql move revenue 3
  weir sql move 7 default
)";

struct SqlArgs {
  std::vector<std::string> words;
  std::vector<std::string> texts;
  std::vector<std::string> files;
  std::optional<std::string> server;
  std::string config;
  std::string data_dir;
  std::string format;
  bool json = false;
};

int reject_argument(const std::string& word) {
  const std::string nearest = command::nearest_word(word, {"run", "load", "jobs", "move"});
  if (!nearest.empty())
    report(fmt::format("unknown command \"weir sql {}\"; did you mean {}?\nsee weir sql --help", word, nearest));
  else
    report("pass statements with -c: weir sql -c 'SELECT ...'\nsee weir sql --help");
  return kUsage;
}

// Returns the address from --server, or else the SQL port on the first broker's host in `config`, with the credentials in
// `config`.
Result<ServerAddress> address_in(Client& client, const SqlArgs& args, const std::string& config) {
  auto security = command::read_client_security(config);
  if (!security) return fail(args.config.empty() ? security.error() : security.error().within("--command-config"));
  ServerAddress address{{.at = {"localhost", kSqlPort}}};
  if (args.server) {
    WEIR_TRY(address.at, parse_server(*args.server));
  } else if (!security->bootstrap.empty()) {
    WEIR_TRY(const std::vector<runtime::Endpoint> brokers, client::parse_bootstrap(security->bootstrap));
    address.at.host = brokers.front().host;
  }
  if (security->identity != nullptr) {
    address.user = security->identity->user;
    address.password = security->identity->password;
    client.use_tokens(security->identity);
  }
  if (security->tls) WEIR_CHECK(client.use_tls(*security->tls));
  return address;
}

// Returns the client.properties file to use: --command-config, or else the saved login unless another server or a local node is
// the target.
Result<std::string> config_for(const SqlArgs& args) {
  if (!args.config.empty()) return args.config;
  if (args.server) {
    WEIR_TRY(const runtime::Endpoint server, parse_server(*args.server));
    return command::saved_login_for_host(server.host);
  }
  const bool is_own = !args.data_dir.empty() || command::running_node_state_dir("");
  return is_own ? std::string() : command::saved_login_for_brokers("");
}

Result<void> connect(Client& client, const SqlArgs& args) {
  ServerAddress address;
  WEIR_TRY(const std::string config, config_for(args));
  if (!config.empty()) {
    WEIR_TRY(address, address_in(client, args, config));
  } else if (args.server) {
    WEIR_TRY(address.at, parse_server(*args.server));
  } else {
    return connect_to_local(client, args.data_dir);
  }
  if (address.password.empty()) address.password = auth::Secret(command::access_token_of_environment());
  const bool lacks_password = config.empty() && address.password.empty();
  const Result<void> connected = client.connect(std::move(address), kRemoteConnectTimeout);
  if (!connected && lacks_password && connected.error().code() == ErrorCode::kSaslAuthenticationFailed) {
    return fail(
        connected.error().code(),
        connected.error().message() +
            "\nuse weir login or --command-config; for a node without users, set WEIR_ACCESS_TOKEN to the token in its log");
  }
  const bool is_self_explanatory = connected || connected.error().code() == ErrorCode::kInvalidRequest ||
                                   connected.error().code() == ErrorCode::kSaslAuthenticationFailed;
  if (is_self_explanatory) return connected;
  return fail(connected.error().code(),
              connected.error().message() + "\nspecify the SQL address with --server HOST:PORT; weir serve logs it at startup");
}

int exit_code_of(Shell::Outcome outcome) {
  switch (outcome) {
    case Shell::Outcome::kFailed: return kFailed;
    case Shell::Outcome::kInterrupted: return kInterrupted;
    default: return kDone;
  }
}

int run_sql(const SqlArgs& args) {
  if (!args.words.empty()) return reject_argument(args.words.front());
  const bool is_shown = ::isatty(STDOUT_FILENO) == 1;
  const bool is_typed = ::isatty(STDIN_FILENO) == 1;
  const Format format = args.json              ? Format::kJson
                        : !args.format.empty() ? *parse_format(args.format)
                        : is_shown             ? Format::kTable
                                               : Format::kTabs;
  Client client;
  const Result<void> connected = connect(client, args);
  if (!connected) {
    report(connected.error().message());
    return connected.error().code() == ErrorCode::kInvalidArgument ? kUsage : kFailed;
  }
  Shell shell(client, format);
  Shell::Outcome outcome = Shell::Outcome::kDone;
  for (const std::string& text : args.texts) {
    if (outcome == Shell::Outcome::kDone) outcome = shell.run_script(text, "");
  }
  for (const std::string& file : args.files) {
    if (outcome == Shell::Outcome::kDone) outcome = shell.run_file(file);
  }
  if (!args.texts.empty() || !args.files.empty()) return exit_code_of(outcome);
  if (!is_typed || !is_shown) return exit_code_of(shell.run_file("-"));
  shell.run_terminal(default_history_file());
  return kDone;
}

void declare_server_and_format(OptionList& options, SqlArgs& args) {
  options.text("--server", args.server);
  options.text("--command-config", args.config);
  options.text("--data-dir", args.data_dir);
  const auto format = options.one_of("--format", args.format, {std::begin(kFormatNames), std::end(kFormatNames)});
  options.flag("--json", args.json).excludes(format);
}

void declare_sql(OptionList& options, SqlArgs& args) {
  options.texts("words", args.words);
  const auto texts = options.texts("-c,--command", args.texts);
  options.texts("-f,--file", args.files).excludes(texts);
  declare_server_and_format(options, args);
}

void declare_sql_jobs(OptionList& options, SqlArgs& args) {
  args.texts = {"SHOW JOBS"};
  declare_server_and_format(options, args);
}

std::string move_job_statement(std::string_view job, std::string_view node) {
  constexpr std::string_view kSourceJobPrefix = "source ";  // as SHOW JOBS names it
  const bool is_number = !job.empty() && job.find_first_not_of("0123456789") == std::string_view::npos;
  if (job.starts_with(kSourceJobPrefix)) job.remove_prefix(kSourceJobPrefix.size());
  return fmt::format("ALTER JOB {} MOVE TO {}", is_number ? std::string(job) : postgres::quote_identifier(job),
                     equals_ignore_case(node, "default") ? "DEFAULT" : postgres::quote_literal(node));
}

struct SqlMoveArgs : SqlArgs {
  std::string job;
  std::string node;
};

void declare_sql_move(OptionList& options, SqlMoveArgs& args) {
  options.text("job", args.job).required();
  options.text("node", args.node).required();
  declare_server_and_format(options, args);
}

int run_sql_move(SqlMoveArgs& args) {
  args.texts = {move_job_statement(args.job, args.node)};
  return run_sql(args);
}

}  // namespace

extern constinit const Command kSqlCommand{"sql", kSqlPage, &command::action<declare_sql, run_sql>};
extern constinit const Command kSqlJobsCommand{"sql jobs", kSqlJobsPage, &command::action<declare_sql_jobs, run_sql>};
extern constinit const Command kSqlMoveCommand{"sql move", kSqlMovePage, &command::action<declare_sql_move, run_sql_move>};

}  // namespace weir::shell
