// weir cert show.
#include <unistd.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/cli/any_command.h"
#include "weir/cli/cert/local_node.h"
#include "weir/client/bootstrap.h"
#include "weir/codec/json_writer.h"
#include "weir/command/client_file.h"
#include "weir/command/client_properties.h"
#include "weir/command/saved_login.h"
#include "weir/command/whole_file.h"
#include "weir/runtime/real/process.h"
#include "weir/tls/certificate_info.h"
#include "weir/tls/chain.h"

namespace weir::cli {
namespace {

constexpr std::string_view kCertShowPage =
    R"(weir cert show: show the subject, issuer, validity and fingerprint of a certificate chain

usage: weir cert show [HOST[:PORT]|FILE] [options]

Without an argument, shows the chain that the local node serves to clients or, if there is no local node, the chain
of the cluster saved by weir login. The last certificate is the CA's; weir login asks you to confirm its
fingerprint.

  --password-file FILE        file that contains the password of a PKCS12 file
  --data-dir DIR              the node's data directory
  --json                      print one JSON object per line

exit codes: 0 all certificates are valid, 1 a certificate has expired or cannot be read

examples
  weir cert show
  weir cert show kafka1.corp:9092
  weir cert show server.p12 --password-file password
)";

constexpr size_t kCertificateFileMax = 4 << 20;
constexpr Duration kConnectTimeout = 10s;
constexpr int64_t kDayMs = 86'400'000;

struct CertShowArgs {
  std::string name;
  std::string password_file;
  std::string data_dir;
  bool is_json = false;
};

std::string expiry_text(const tls::CertificateInfo& facts, TimestampMs now) {
  const std::string day = iso_text(facts.not_after).substr(0, 10);
  const int64_t days = (facts.not_after - now) / kDayMs;
  if (now >= facts.not_after) return fmt::format("{} (expired)", day);
  return fmt::format("{} ({} day{} left)", day, days, days == 1 ? "" : "s");
}

std::vector<std::string_view> uses_of(const tls::CertificateInfo& facts) {
  std::vector<std::string_view> uses;
  if (facts.is_ca) return {"authority"};
  if (facts.is_for_servers) uses.emplace_back("server");
  if (facts.is_for_clients) uses.emplace_back("client");
  return uses;
}

void print_certificate(const tls::CertificateInfo& facts, TimestampMs now) {
  fmt::print("{}\n", printable(facts.subject));
  if (!facts.names.empty()) fmt::print("  hosts       {}\n", printable(fmt::format("{}", fmt::join(facts.names, ", "))));
  fmt::print("  use         {}\n  signed by   {}\n  from        {}\n  until       {}\n  SHA-256     {}\n",
             facts.is_ca ? "CA" : fmt::to_string(fmt::join(uses_of(facts), ", ")),
             facts.issuer == facts.subject ? "itself" : printable(facts.issuer), iso_text(facts.not_before).substr(0, 10),
             expiry_text(facts, now), facts.fingerprint);
}

void print_json(const tls::CertificateInfo& facts) {
  codec::JsonWriter json;
  json.begin_object().field("subject", printable(facts.subject)).field("issuer", printable(facts.issuer));
  json.key("names").begin_array();
  for (const std::string& name : facts.names) json.value(printable(name));
  json.end_array().key("uses").array(uses_of(facts)).field("from_ms", facts.not_before).field("until_ms", facts.not_after);
  command::print_json_line(json.field("sha256", facts.fingerprint).end_object());
}

Result<tls::Chain> in_file(const std::string& file, const CertShowArgs& args) {
  std::string password;
  if (!args.password_file.empty()) {
    WEIR_TRY(const auth::Secret typed, command::read_password(args.password_file));
    password = typed.reveal();
  }
  WEIR_TRY(const std::string content, command::read_whole_file(file, kCertificateFileMax));
  return tls::certificates_in(as_bytes(content), password, file, "--password-file");
}

Task<Result<tls::Chain>> in_server(runtime::Environment env, std::string servers) {
  WEIR_CO_TRY(const std::vector<runtime::Endpoint> parsed, client::parse_bootstrap(servers));
  co_return co_await tls::fetch_server_chain(env, parsed.front(), Deadline::at(env.executor.now() + kConnectTimeout));
}

Task<Result<tls::Chain>> find_chain(runtime::Environment env, const CertShowArgs* args) {
  if (!args->name.empty()) {
    const bool is_file = args->name.find('/') != std::string::npos || ::access(args->name.c_str(), F_OK) == 0;
    if (is_file) co_return in_file(args->name, *args);
    co_return co_await in_server(env, args->name);
  }
  const Result<std::string> state_dir = local_state_dir(args->data_dir);
  if (state_dir) {
    WEIR_CO_TRY(const std::string file, co_await served_certificate_file(env, *state_dir));
    co_return in_file(file, {});
  }
  const std::string login = args->data_dir.empty() ? command::saved_login() : std::string();
  if (login.empty()) co_return fail(state_dir.error());
  WEIR_CO_TRY(const command::ClientSecurity kept, command::read_client_security(login));
  co_return co_await in_server(env, kept.bootstrap);
}

Task<int> show_certificates(runtime::Environment& env, const CertShowArgs* args) {
  const Result<tls::Chain> chain = co_await find_chain(env, args);
  if (!chain) {
    command::report(chain.error().message());
    co_return chain.error().code() == ErrorCode::kInvalidArgument ? kUsage : kFailed;
  }
  const TimestampMs now = env.clock.wall_ms();
  bool has_expired = false;
  for (const Bytes& one : *chain) {
    const auto facts = tls::certificate_info(one);
    if (!facts) continue;
    has_expired |= now >= facts->not_after;
    if (args->is_json)
      print_json(*facts);
    else
      print_certificate(*facts, now);
  }
  co_return has_expired ? kFailed : kDone;
}

void declare_cert_show(OptionList& options, CertShowArgs& args) {
  options.text("name", args.name);
  options.text("--password-file", args.password_file);
  options.text("--data-dir", args.data_dir);
  options.flag("--json", args.is_json);
}

int start_cert_show(const CertShowArgs& args) {
  runtime::RealProcess process({.log_level = LogLevel::kError});
  return process.run(&show_certificates, &args);
}

}  // namespace

extern constinit const Command kCertShowCommand{"cert show", kCertShowPage, &command::action<declare_cert_show, start_cert_show>};

}  // namespace weir::cli
