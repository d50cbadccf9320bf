// weir cert import.
#include <sys/stat.h>
#include <unistd.h>

#include <fmt/format.h>

#include "weir/cli/any_command.h"
#include "weir/cli/cert/local_node.h"
#include "weir/command/client_file.h"
#include "weir/command/data_dir.h"
#include "weir/runtime/private_file.h"
#include "weir/runtime/real/process.h"
#include "weir/tls/certificate_authority.h"
#include "weir/tls/certificate_info.h"
#include "weir/tls/imported.h"

namespace weir::cli {
namespace {

constexpr std::string_view kCertImportPage =
    R"(weir cert import: serve your own certificate instead of the generated one

usage: weir cert import FILE [options]
       weir cert import --revert

FILE is a PEM or PKCS12 file that includes the certificate chain. A running node starts serving it within
10 seconds on its Kafka, SQL and HTTP listeners, and keeps it across restarts. Connections between nodes continue
to use the generated certificates. Import a renewed certificate before this one expires, for example from a
certbot deploy hook.

  --key FILE                  private key, if it is not in the certificate file
  --password-file FILE        file that contains the password of the certificate file or the key
  --revert                    go back to the certificate that the node generates
  --data-dir DIR              the node's data directory

examples
  weir cert import kafka1.p12 --password-file password
  weir cert import /etc/letsencrypt/live/kafka1.corp/fullchain.pem --key /etc/letsencrypt/live/kafka1.corp/privkey.pem
)";

constexpr size_t kServerFileMax = 1 << 20;

struct CertImportArgs {
  std::string file;
  std::string key_file;
  std::string password_file;
  bool is_own = false;
  std::string data_dir;
};

// Makes a file written by root readable by a node that runs as another user.
void chown_to_node(const std::string& file, const std::string& state_dir) {
  struct stat dir{};
  if (::geteuid() != 0 || ::stat(state_dir.c_str(), &dir) != 0) return;
  if (::chown(file.c_str(), dir.st_uid, dir.st_gid) != 0)
    report_warning(fmt::format("cannot change the owner of {}; it remains owned by root", file));
}

// Replaces the server.properties names in a TLS error with this command's flags.
std::string with_flag_names(std::string sentence) {
  constexpr std::pair<std::string_view, std::string_view> kWords[] = {{"ssl.keystore.password", "--password-file"},
                                                                      {"ssl.key.password", "--password-file"},
                                                                      {"ssl.keystore.location", "FILE"},
                                                                      {"ssl.keystore.key", "--key"}};
  for (const auto& [option, word] : kWords) {
    for (size_t at = sentence.find(option); at != std::string::npos; at = sentence.find(option))
      sentence.replace(at, option.size(), word);
  }
  return sentence;
}

// Returns the host name that clients use: the first name in the node's generated certificate.
Task<Result<std::string>> host_of_node(runtime::Environment env, std::string state_dir) {
  const std::string file = state_dir + "/server.pem";
  WEIR_CO_TRY(const Bytes content, co_await runtime::read_file(env.disk, file, kServerFileMax));
  WEIR_CO_TRY(const std::vector<Bytes> chain, tls::certificates_in(content, "", file, ""));
  WEIR_CO_TRY(const tls::CertificateInfo facts, tls::certificate_info(chain.front()));
  if (facts.names.empty()) co_return fail(ErrorCode::kNotFound, fmt::format("certificate {} contains no host name", file));
  co_return facts.names.front();
}

Task<Result<std::string>> checked_certificate(runtime::Environment env, const CertImportArgs* args, std::string state_dir) {
  tls::Settings given{.certificate = {.file = args->file}, .key = {.file = args->key_file}};
  if (!args->password_file.empty()) {
    WEIR_CO_TRY(const auth::Secret password, command::read_password(args->password_file));
    given.certificate.password = given.key.password = password.reveal();
  }
  WEIR_CO_TRY(std::string host, co_await host_of_node(env, state_dir));
  Result<std::string> pem = co_await tls::prepare_import(env, std::move(given), std::move(host));
  if (!pem) co_return fail(pem.error().code(), with_flag_names(pem.error().message()));
  co_return pem;
}

// Rewrites trusted.pem, which depends on the certificate being served.
Task<Result<void>> update_trusted_file(runtime::Environment env, std::string state_dir) {
  WEIR_CO_TRY(const auto authority, co_await tls::CertificateAuthority::open(env, state_dir, ""));
  WEIR_CO_CHECK(co_await tls::write_trusted(env.disk, state_dir, authority->certificate()));
  chown_to_node(command::trusted_file(state_dir), state_dir);
  co_return Result<void>();
}

Task<Result<void>> import_certificate(runtime::Environment env, const CertImportArgs* args) {
  if (args->file.empty() && !args->is_own) {
    co_return fail(ErrorCode::kInvalidArgument, "weir cert import requires FILE or --revert\nsee weir cert import --help");
  }
  WEIR_CO_TRY(const std::string state_dir, local_state_dir(args->data_dir));
  WEIR_CO_CHECK(co_await served_certificate_file(env, state_dir));
  const std::string imported = fmt::format("{}/{}", state_dir, tls::kImportedFile);
  if (args->is_own) {
    WEIR_CO_CHECK(co_await env.disk.remove(imported));
    WEIR_CO_CHECK(co_await update_trusted_file(env, state_dir));
    fmt::print("the node will serve its generated certificate within 10 seconds\n");
    co_return Result<void>();
  }
  WEIR_CO_TRY(const std::string pem, co_await checked_certificate(env, args, state_dir));
  WEIR_CO_CHECK(co_await runtime::write_private_file(env.disk, imported, to_bytes(pem)));
  chown_to_node(imported, state_dir);
  WEIR_CO_CHECK(co_await update_trusted_file(env, state_dir));
  WEIR_CO_TRY(const std::vector<Bytes> chain, tls::certificates_in(as_bytes(pem), "", imported, ""));
  WEIR_CO_TRY(const tls::CertificateInfo facts, tls::certificate_info(chain.front()));
  fmt::print("the node will serve the certificate within 10 seconds; it expires on {}\n",
             iso_text(facts.not_after).substr(0, 10));
  command::report_hint(
      fmt::format("clients that trust only this node's CA must also trust the new certificate's CA\n"
                  "{} contains both",
                  command::trusted_file(state_dir)));
  co_return Result<void>();
}

Task<int> run_import(runtime::Environment& env, const CertImportArgs* args) {
  const Result<void> done = co_await import_certificate(env, args);
  if (done) co_return kDone;
  command::report(done.error().message().empty() ? done.error().describe() : done.error().message());
  co_return done.error().code() == ErrorCode::kInvalidArgument ? kUsage : kFailed;
}

void declare_cert_import(OptionList& options, CertImportArgs& args) {
  const auto file = options.text("file", args.file);
  options.text("--key", args.key_file).needs(file);
  options.text("--password-file", args.password_file).needs(file);
  options.flag("--revert", args.is_own).excludes(file);
  options.text("--data-dir", args.data_dir);
}

int start_cert_import(const CertImportArgs& args) {
  runtime::RealProcess process({.log_level = LogLevel::kError});
  return process.run(&run_import, &args);
}

}  // namespace

extern constinit const Command kCertImportCommand{"cert import", kCertImportPage,
                                                  &command::action<declare_cert_import, start_cert_import>};

}  // namespace weir::cli
