// weir sql: statements from a person, a file or the command line, and their answers.
#include <unistd.h>

#include <fmt/format.h>

#include "weir/command/client_command.h"
#include "weir/command/client_properties.h"
#include "weir/command/command.h"
#include "weir/command/data_dir.h"
#include "weir/command/report.h"
#include "weir/command/saved_login.h"
#include "weir/command/words.h"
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

constexpr std::string_view kSqlPage = R"(weir sql: asks a running weir in SQL

usage: weir sql [options]                     a shell: history, completion, tables that fit the terminal
       weir sql -c 'SELECT ...' [options]     runs statements and ends
       weir sql -f FILE [options]             the same with a file
       weir sql run FILE [options]            keeps the views and alerts of a file up to date, beside any Kafka cluster
       weir sql load FILE [options]           gives a file to a running weir, in the place of what the file made before

  -c, --command SQL      may come several times
  -f, --file FILE        may come several times; - is standard input, which is read anyway when it is no terminal
  --server HOST:PORT     where weir answers SQL (its weir.postgres.listener). Without it: a weir that runs on this machine
  --command-config FILE  a client.properties: who asks, where weir wants to know (weir user add)
  --data-dir DIR         of a node of yours on this machine, which asks you nothing
  --format FORM          table and expanded are for people. For programs: tabs (values with tabs between them, NULL as \N), csv (names
                         first), json (one object a line). Without it: table on a terminal, else tabs
  --json                 the same as --format json

The first error ends a file, and the exit code is 1; what came before it stays done. CREATE and DROP that follow each other are done
together, or not at all. They make new things only: a file of views that changes is for weir sql load.

examples
  weir sql -c 'SELECT * FROM topics.shop LIMIT 10'
  weir sql --format csv -c 'SELECT * FROM revenue' > revenue.csv
  count=$(weir sql -c 'SELECT count(*) FROM topics.shop')

docs/sql.md says what can be written; \? in the shell lists its commands.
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
  const std::string nearest = command::nearest_word(word, {"run", "load"});
  if (!nearest.empty())
    report(fmt::format("there is no command \"weir sql {}\"; nearest: {}\nweir sql --help lists what there is", word, nearest));
  else
    report("weir sql takes statements behind -c: weir sql -c 'SELECT ...'\nweir sql --help lists what there is");
  return kUsage;
}

// The SQL door of the node whose broker the client's properties name, unless another one was typed.
Result<ServerAddress> address_in(Client& client, const SqlArgs& args, const std::string& config) {
  auto security = command::read_client_security(config);
  if (!security) return fail(args.config.empty() ? security.error() : security.error().within("--command-config"));
  ServerAddress address{.at = {"localhost", kSqlPort}};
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

// Who asks: what was typed; else the login that was kept, where neither another server nor a node of ours is meant.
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
  const Result<void> connected = client.connect(std::move(address), kRemoteConnectTimeout);
  const bool is_self_explanatory = connected || connected.error().code() == ErrorCode::kInvalidRequest ||
                                   connected.error().code() == ErrorCode::kSaslAuthenticationFailed;
  if (is_self_explanatory) return connected;
  return fail(connected.error().code(),
              connected.error().message() + "\nweir serve says at its start where it answers SQL; --server HOST:PORT names that");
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
                        : !args.format.empty() ? *format_named(args.format)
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

std::function<int()> declare_sql(OptionList& options) {
  const auto args = std::make_shared<SqlArgs>();
  options.texts("words", args->words);
  const auto texts = options.texts("-c,--command", args->texts);
  options.texts("-f,--file", args->files).excludes(texts);
  options.text("--server", args->server);
  options.text("--command-config", args->config);
  options.text("--data-dir", args->data_dir);
  const auto format = options.one_of("--format", args->format, {std::begin(kFormatNames), std::end(kFormatNames)});
  options.flag("--json", args->json).excludes(format);
  return [args] { return run_sql(*args); };
}

}  // namespace

extern constinit const Command kSqlCommand{"sql", kSqlPage, &declare_sql};

}  // namespace weir::shell
