// weir login.
#include <algorithm>

#include <fmt/format.h>

#include "weir/cli/login/server_probe.h"
#include "weir/cli/login/terminal.h"
#include "weir/client/bootstrap.h"
#include "weir/command/client_file.h"
#include "weir/command/client_properties.h"
#include "weir/command/command.h"
#include "weir/command/confirm.h"
#include "weir/command/report.h"
#include "weir/command/saved_login.h"
#include "weir/command/text_width.h"
#include "weir/command/whole_file.h"
#include "weir/runtime/private_file.h"
#include "weir/runtime/real/process.h"

namespace weir::cli {

using command::Command;
using command::OptionList;
using command::printable;
using command::report;
using runtime::Task;

namespace {

constexpr std::string_view kLoginPage = R"(weir login: logs this user in at a cluster, Weir's or Kafka's, for all commands to come

usage: weir login HOST[:PORT][,...] [options]

Asks for user and password, tries them, and keeps them where only you can read them: ~/.config/weir/client.properties, or below
$XDG_CONFIG_HOME. Commands take that login when they are told of no other cluster, and no node of yours runs on this machine. weir logout
forgets it.

  --user NAME                 who you are (default: it asks)
  --password-file FILE        the password, in its first line; - is standard input, which is read anyway when it is no terminal
  --fingerprint SHA256        the authority that signs for the cluster, as weir cert show says it on a node
  --authority FILE            the same as a file: the node's ca.pem

An authority that this machine does not trust is shown before anything secret is sent: compare its fingerprint. Scripts say which one is
right by --fingerprint or --authority.

examples
  weir login kafka1.corp
  weir login kafka1.corp --user alice --password-file alice.password --authority ca.pem
)";

constexpr size_t kCaFileMax = 1 << 20;

struct LoginArgs {
  std::string servers;
  std::string user;
  std::string password_file;
  std::string fingerprint;
  std::string ca_file;
};

// Without colons and blanks, in capitals.
std::string bare_fingerprint(std::string_view typed) {
  std::string bare;
  for (const char c : typed) {
    if (c != ':' && c != ' ') bare += static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  }
  return bare;
}

// Whether it is the authority of the login that is kept already.
bool is_known(const ServerCa& ca) {
  const std::string file = command::saved_login();
  if (file.empty()) return false;
  const auto saved = command::read_client_security(file);
  return saved && saved->tls && !ca.pem.empty() && saved->tls->trusted.text == ca.pem;
}

// Lets the person, or what the command line says, decide whether `authority` is the right one.
Result<void> confirm_ca(const ServerCa& ca, const runtime::Endpoint& server, const LoginArgs& args) {
  if (!args.fingerprint.empty()) {
    if (bare_fingerprint(args.fingerprint) == bare_fingerprint(ca.fingerprint)) return {};
    return fail(
        ErrorCode::kPermissionDenied,
        fmt::format("{} is signed by another authority than --fingerprint names\nit is {}, SHA-256 {}\nnothing was sent to it",
                    server.text(), printable(ca.name), ca.fingerprint));
  }
  if (ca.is_system_trusted || is_known(ca)) return {};
  if (!has_terminal()) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("{} is signed by an authority that this machine does not know, and nobody can be asked here\n"
                            "--fingerprint or --authority says which one is right: weir cert show, on the node, prints it",
                            server.text()));
  }
  command::report_hint(
      fmt::format("{} is signed by an authority that this machine does not know:\n{}\nSHA-256 {}\n"
                  "weir cert show, on the node, prints the right one",
                  server.text(), printable(ca.name), ca.fingerprint));
  WEIR_TRY(const bool is_right, command::confirm("Is it the same?", false));
  if (is_right) return {};
  return fail(ErrorCode::kCancelled, "nothing was sent to it, and nothing is kept");
}

// By whom the server must be signed.
Task<Result<tls::Settings>> choose_ca(runtime::Environment env, const LoginArgs* args, runtime::Endpoint server) {
  tls::Settings tls;
  if (!args->ca_file.empty()) {
    WEIR_CO_TRY(tls.trusted.text, command::read_text_file(args->ca_file, kCaFileMax));
    co_return tls;
  }
  WEIR_CO_TRY(const ServerCa ca, co_await fetch_server_ca(env, server));
  if (ca.name.empty() && !args->fingerprint.empty()) {
    co_return fail(
        ErrorCode::kPermissionDenied,
        fmt::format("{} does not show which authority signed its certificate\n--authority FILE names it", server.text()));
  }
  if (ca.name.empty()) co_return tls;  // the next connection says what is wrong with its certificate
  WEIR_CO_CHECK(confirm_ca(ca, server, *args));
  if (!ca.is_system_trusted) tls.trusted.text = ca.pem;
  co_return tls;
}

Result<auth::Secret> obtain_password(const LoginArgs& args) {
  if (!args.password_file.empty()) return command::read_password(args.password_file);
  return has_terminal() ? prompt_secret("password: ") : command::read_password("-");
}

Task<Result<auth::Identity>> authenticate_user(runtime::Environment env, const LoginArgs* args, runtime::Endpoint server,
                                               tls::Settings tls, std::vector<std::string> mechanisms) {
  std::string user = args->user;
  if (user.empty() && !has_terminal())
    co_return fail(ErrorCode::kInvalidArgument, "--user says who you are: nobody can be asked here");
  if (user.empty()) {
    WEIR_CO_TRY(user, prompt_line("user: "));
  }
  WEIR_CO_TRY(const auth::Secret password, obtain_password(*args));
  co_return co_await authenticate_at(env, std::move(server), std::move(tls), std::move(mechanisms), std::move(user), password);
}

Task<Result<void>> save_login(runtime::Disk& disk, command::ClientFile login) {
  const std::string file = command::login_file();
  WEIR_CO_CHECK(co_await disk.create_directories(runtime::parent_directory(file)));
  co_return co_await runtime::write_private_file(disk, file, to_bytes(command::text_of(login)));
}

Task<Result<void>> log_in(runtime::Environment env, const LoginArgs* args) {
  WEIR_CO_TRY(const std::vector<runtime::Endpoint> servers, client::parse_bootstrap(args->servers));
  const runtime::Endpoint& server = servers.front();
  Result<tls::Settings> tls = co_await choose_ca(env, args, server);
  if (!tls && tls.error().code() == ErrorCode::kUnsupportedFeature) {
    co_return fail(tls.error().code(),
                   tls.error().message() +
                       ", and a password is not sent without\n"
                       "-b HOST:PORT names a cluster that asks nobody; --command-config FILE says how to reach others");
  }
  if (!tls) co_return fail(tls.error());
  WEIR_CO_TRY(const std::vector<std::string> mechanisms, co_await fetch_mechanisms(env, server, *tls));
  std::string all;
  for (const runtime::Endpoint& one : servers) all += (all.empty() ? "" : ",") + one.text();
  command::ClientFile login{.bootstrap = all, .protocol = "SSL", .identity = nullptr, .ca_pem = tls->trusted.text};
  std::optional<auth::Identity> identity;
  if (!mechanisms.empty()) {
    WEIR_CO_TRY(identity, co_await authenticate_user(env, args, server, *tls, mechanisms));
    login.protocol = "SASL_SSL";
    login.identity = &*identity;
  }
  WEIR_CO_CHECK(co_await save_login(env.disk, login));
  if (identity)
    fmt::print("logged in to {} as {}: weir's commands go there from now on\n", all, printable(identity->user));
  else
    fmt::print("{} asks nobody who comes: weir's commands go there from now on\n", all);
  co_return Result<void>();
}

Task<int> run_login(runtime::Environment& env, const LoginArgs* args) {
  const Result<void> done = co_await log_in(env, args);
  if (done) co_return command::kDone;
  report(done.error().message().empty() ? done.error().describe() : done.error().message());
  co_return done.error().code() == ErrorCode::kInvalidArgument ? command::kUsage : command::kFailed;
}

int login(const LoginArgs& args) {
  if (command::login_file().empty()) {
    report("there is no place to keep a login: set HOME or XDG_CONFIG_HOME");
    return command::kFailed;
  }
  runtime::RealProcess process({.log_level = LogLevel::kError});
  return process.run(&run_login, &args);
}

std::function<int()> declare_login(OptionList& options) {
  const auto args = std::make_shared<LoginArgs>();
  options.only("server", args->servers);
  options.text("--user", args->user);
  options.text("--password-file", args->password_file);
  const auto fingerprint = options.text("--fingerprint", args->fingerprint);
  options.text("--authority", args->ca_file).excludes(fingerprint);
  return [args] { return login(*args); };
}

}  // namespace

extern constinit const Command kLoginCommand{"login", kLoginPage, &declare_login};

}  // namespace weir::cli
