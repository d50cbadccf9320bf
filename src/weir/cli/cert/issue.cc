// weir cert issue.
#include <algorithm>

#include <fmt/format.h>

#include "weir/cli/any_command.h"
#include "weir/cli/cert/local_node.h"
#include "weir/codec/json_writer.h"
#include "weir/runtime/real/process.h"
#include "weir/tls/certificate_authority.h"
#include "weir/tls/certificate_info.h"

namespace weir::cli {
namespace {

constexpr std::string_view kCertIssuePage = R"(weir cert issue: generate a key and a certificate signed by this node's CA

usage: weir cert issue NAME [options]

An SSL listener authenticates a client with this certificate as User:CN=NAME; use that principal in
weir acl allow. With --host, the certificate is valid for a server, such as a schema registry or a proxy, and the
cluster's clients already trust it. Anyone with the file can authenticate as NAME until the certificate expires.

  --host HOST                 host name or IP address of the server; repeatable
  --days N                    validity period (default 365)
  --data-dir DIR              the node's data directory
  --json                      print one JSON object

The output is the key, certificate and chain in PEM format. Kafka clients read it with ssl.keystore.type=PEM and
ssl.keystore.location=FILE.

examples
  weir cert issue payments > payments.pem
  weir cert issue registry --host registry.corp --days 90 > registry.pem
)";

constexpr size_t kNameBytesMax = 64;   // X.520 limit for a common name
constexpr size_t kHostBytesMax = 253;  // DNS limit for a host name

struct CertIssueArgs {
  std::string name;
  std::vector<std::string> hosts;
  int64_t days = 365;
  std::string data_dir;
  bool is_json = false;
};

bool is_host(std::string_view text) {
  const auto fits = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("-._:*").find(static_cast<char>(c)) != std::string_view::npos;
  };
  return !text.empty() && text.size() <= kHostBytesMax && std::ranges::all_of(text, fits);
}

Result<void> check_names(const CertIssueArgs& args) {
  if (args.name.empty() || args.name.size() > kNameBytesMax || printable(args.name) != args.name) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("invalid certificate name \"{}\": expected 1 to {} bytes without control characters",
                            printable(args.name), kNameBytesMax));
  }
  const auto wrong = std::ranges::find_if_not(args.hosts, &is_host);
  if (wrong == args.hosts.end()) return {};
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("invalid value \"{}\" for --host: expected a host name or IP address", printable(*wrong)));
}

Task<Result<void>> issue_certificate(runtime::Environment env, const CertIssueArgs* args) {
  WEIR_CO_CHECK(check_names(*args));
  WEIR_CO_TRY(std::string state_dir, local_state_dir(args->data_dir));
  WEIR_CO_TRY(const std::unique_ptr<tls::CertificateAuthority> authority,
              co_await tls::CertificateAuthority::open(env, std::move(state_dir), ""));
  const std::string pem = authority->sign(args->name, args->hosts, args->days);
  WEIR_CO_TRY(const std::vector<Bytes> chain, tls::certificates_in(as_bytes(pem), "", "it", ""));
  WEIR_CO_TRY(const tls::CertificateInfo facts, tls::certificate_info(chain.front()));
  if (args->is_json) {
    codec::JsonWriter json;
    json.begin_object().field("principal", "User:" + facts.subject).field("until_ms", facts.not_after);
    command::print_json_line(json.field("sha256", facts.fingerprint).field("pem", pem).end_object());
    co_return Result<void>();
  }
  fmt::print("{}", pem);
  if (args->hosts.empty()) {
    command::report_hint(
        fmt::format("SSL listeners authenticate this certificate as User:{0}\n"
                    "to grant access, run: weir acl allow '{0}' read topic NAME",
                    facts.subject));
  }
  co_return Result<void>();
}

Task<int> run_issue(runtime::Environment& env, const CertIssueArgs* args) {
  const Result<void> done = co_await issue_certificate(env, args);
  if (done) co_return kDone;
  command::report(done.error());
  co_return done.error().code() == ErrorCode::kInvalidArgument ? kUsage : kFailed;
}

void declare_cert_issue(OptionList& options, CertIssueArgs& args) {
  options.single_argument("name", args.name);
  options.texts("--host", args.hosts);
  options.number("--days", args.days, 1, tls::CertificateAuthority::kDays);
  options.text("--data-dir", args.data_dir);
  options.flag("--json", args.is_json);
}

int start_cert_issue(const CertIssueArgs& args) {
  runtime::RealProcess process({.log_level = LogLevel::kError});
  return process.run(&run_issue, &args);
}

}  // namespace

extern constinit const Command kCertIssueCommand{"cert issue", kCertIssuePage,
                                                 &command::action<declare_cert_issue, start_cert_issue>};

}  // namespace weir::cli
