// weir login.

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/cli/any_command.h"
#include "weir/cli/login/server_probe.h"
#include "weir/cli/login/terminal.h"
#include "weir/client/bootstrap.h"
#include "weir/command/client_file.h"
#include "weir/command/client_properties.h"
#include "weir/command/confirm.h"
#include "weir/command/saved_login.h"
#include "weir/command/whole_file.h"
#include "weir/runtime/private_file.h"
#include "weir/runtime/real/process.h"

namespace weir::cli {
namespace {

constexpr std::string_view kLoginPage = R"(weir login: save credentials for a Weir or Kafka cluster

usage: weir login HOST[:PORT][,...] [options]

Prompts for a user name and password, verifies them, and saves them in ~/.config/weir/client.properties (or under
$XDG_CONFIG_HOME), readable only by you. Later commands use the saved login unless you specify another cluster or
you are running a node on this machine. weir logout deletes it.

  --user NAME                 user name (default: prompt)
  --password-file FILE        read the password from the first line of FILE; - means standard input, which is
                              also the default when standard input is not a terminal
  --fingerprint SHA256        expected fingerprint of the cluster's CA, as printed by weir cert show on a node
  --ca FILE                   the cluster's CA certificate, such as the node's ca.pem

If this machine does not trust the cluster's CA, you are asked to confirm its fingerprint before any credentials
are sent. In scripts, use --fingerprint or --ca.

examples
  weir login kafka1.corp
  weir login kafka1.corp --user alice --password-file alice.password --ca ca.pem
)";

constexpr size_t kCaFileMax = 1 << 20;

struct LoginArgs {
  std::string servers;
  std::string user;
  std::string password_file;
  std::string fingerprint;
  std::string ca_file;
};

// Removes colons and spaces, and converts to uppercase.
std::string bare_fingerprint(std::string_view typed) {
  std::string bare;
  for (const char c : typed) {
    if (c != ':' && c != ' ') bare += ascii_upper(c);
  }
  return bare;
}

// Returns whether the saved login already trusts this CA.
bool is_known(const ServerCa& ca) {
  const std::string file = command::saved_login();
  if (file.empty()) return false;
  const auto saved = command::read_client_security(file);
  return saved && saved->tls && !ca.pem.empty() && saved->tls->trusted.text == ca.pem;
}

// Verifies `ca` against --fingerprint, the trusted CAs or the user's confirmation.
Result<void> confirm_ca(const ServerCa& ca, const runtime::Endpoint& server, const LoginArgs& args) {
  if (!args.fingerprint.empty()) {
    if (bare_fingerprint(args.fingerprint) == bare_fingerprint(ca.fingerprint)) return {};
    return fail(
        ErrorCode::kPermissionDenied,
        fmt::format("the CA of {} does not match --fingerprint\nthe server's CA is {}, SHA-256 {}\nno credentials were sent",
                    server.text(), printable(ca.name), ca.fingerprint));
  }
  if (ca.is_system_trusted || is_known(ca)) return {};
  if (!has_terminal()) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the certificate of {} is signed by an unknown CA, and standard input is not a terminal\n"
                            "specify the CA with --fingerprint or --ca; weir cert show on the node prints the fingerprint",
                            server.text()));
  }
  command::report_hint(
      fmt::format("the certificate of {} is signed by an unknown CA:\n"
                  "{}\n"
                  "SHA-256 {}\n"
                  "compare this fingerprint with the output of weir cert show on the node",
                  server.text(), printable(ca.name), ca.fingerprint));
  WEIR_TRY(const bool is_right, command::confirm("Do the fingerprints match?", false));
  if (is_right) return {};
  return fail(ErrorCode::kCancelled, "login canceled; no credentials were sent or saved");
}

// Returns TLS settings with the CA that must have signed the server's certificate.
Task<Result<tls::Settings>> choose_ca(runtime::Environment env, const LoginArgs* args, runtime::Endpoint server) {
  tls::Settings tls;
  if (!args->ca_file.empty()) {
    WEIR_CO_TRY(tls.trusted.text, command::read_text_file(args->ca_file, kCaFileMax));
    co_return tls;
  }
  WEIR_CO_TRY(const ServerCa ca, co_await fetch_server_ca(env, server));
  if (ca.name.empty() && !args->fingerprint.empty()) {
    co_return fail(ErrorCode::kPermissionDenied,
                   fmt::format("{} does not send its CA certificate\nspecify the CA with --ca FILE", server.text()));
  }
  if (ca.name.empty()) co_return tls;  // the next connection reports the certificate error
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
    co_return fail(ErrorCode::kInvalidArgument, "--user is required when standard input is not a terminal");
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
    co_return fail(
        tls.error().code(),
        tls.error().message() +
            "; weir login does not send passwords without TLS\n"
            "use -b HOST:PORT for a cluster without authentication, or --command-config FILE for other security settings");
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
    fmt::print("logged in to {} as {}; weir commands now use this cluster by default\n", all, printable(identity->user));
  else
    fmt::print("{} does not require authentication; weir commands now use this cluster by default\n", all);
  co_return Result<void>();
}

Task<int> run_login(runtime::Environment& env, const LoginArgs* args) {
  const Result<void> done = co_await log_in(env, args);
  if (done) co_return kDone;
  report(done.error().message().empty() ? done.error().describe() : done.error().message());
  co_return done.error().code() == ErrorCode::kInvalidArgument ? kUsage : kFailed;
}

int login(const LoginArgs& args) {
  if (command::login_file().empty()) {
    report("cannot save the login; set HOME or XDG_CONFIG_HOME");
    return kFailed;
  }
  runtime::RealProcess process({.log_level = LogLevel::kError});
  return process.run(&run_login, &args);
}

void declare_login(OptionList& options, LoginArgs& args) {
  options.single_argument("server", args.servers);
  options.text("--user", args.user);
  options.text("--password-file", args.password_file);
  const auto fingerprint = options.text("--fingerprint", args.fingerprint);
  options.text("--ca", args.ca_file).excludes(fingerprint);
}

}  // namespace

extern constinit const Command kLoginCommand{"login", kLoginPage, &command::action<declare_login, login>};

}  // namespace weir::cli
