// weir cert trust.
#include <cstdlib>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/cli/any_command.h"
#include "weir/cli/cert/local_node.h"
#include "weir/cli/cert/trust_stores.h"
#include "weir/command/client_properties.h"
#include "weir/command/data_dir.h"
#include "weir/command/saved_login.h"
#include "weir/command/whole_file.h"
#include "weir/tls/certificate_info.h"

namespace weir::cli {
namespace {

constexpr std::string_view kCertTrustPage = R"(weir cert trust: add the node's CA to the system and browser trust stores

usage: weir cert trust [FILE] [options]

FILE is a ca.pem or client.properties file. Without FILE, the CA is that of the local node, or else that of the
cluster saved by weir login. The CA is added to the system trust store (requires root) and to the current user's
Chromium and Firefox stores (requires certutil from libnss3-tools). Anyone with the CA key can then impersonate
any site in these browsers.

  --remove                    remove the CA from the trust stores
  --store DIR                 only write the CA to DIR and run no update command, as when building an image
  --data-dir DIR              the node's data directory

exit codes: 0 success, 1 no trust store was changed

examples
  weir cert trust
  sudo weir cert trust ~/.config/weir/client.properties
)";

constexpr size_t kTrustFileMax = 1 << 20;
constexpr size_t kNameDigits = 16;

struct CertTrustArgs {
  std::string file;
  bool removes = false;
  std::string store;
  std::string data_dir;
};

Result<std::string> find_source(const CertTrustArgs& args) {
  if (!args.file.empty()) return args.file;
  const Result<std::string> state_dir = local_state_dir(args.data_dir);
  if (state_dir) return command::trusted_file(*state_dir);
  const std::string login = args.data_dir.empty() ? command::saved_login() : std::string();
  if (login.empty()) return fail(state_dir.error());
  return login;
}

Result<std::string> read_ca_pem(const std::string& source) {
  if (!source.ends_with(".properties")) return command::read_text_file(source, kTrustFileMax);
  WEIR_TRY(const command::ClientSecurity client, command::read_client_security(source));
  if (!client.tls || client.tls->trusted.empty()) {
    return fail(ErrorCode::kNotFound,
                fmt::format("{} contains no CA certificate; this machine already trusts that cluster", source));
  }
  return client.tls->trusted.text.empty() ? command::read_text_file(client.tls->trusted.file, kTrustFileMax)
                                          : Result<std::string>(client.tls->trusted.text);
}

Result<std::vector<TrustedCa>> read_cas(const std::string& source) {
  WEIR_TRY(const std::string text, read_ca_pem(source));
  WEIR_TRY(const std::vector<Bytes> certificates, tls::certificates_in(as_bytes(text), "", source, "a password"));
  std::vector<TrustedCa> found;
  for (const Bytes& one : certificates) {
    WEIR_TRY(const tls::CertificateInfo facts, tls::certificate_info(one));
    WEIR_TRY(std::string pem, tls::pem_of(one));
    std::string name = "weir-";
    for (const char c : facts.fingerprint) {
      if (c != ':' && name.size() < 5 + kNameDigits) name += ascii_lower(c);
    }
    found.push_back({std::move(name), std::move(pem)});
  }
  return found;
}

class TrustUpdater {
 public:
  TrustUpdater(const CertTrustArgs& args, std::string source, std::vector<TrustedCa> authorities)
      : args_(args), source_(std::move(source)), authorities_(std::move(authorities)) {}

  int run() {
    if (!args_.store.empty()) {
      change_system({args_.store, ""});
      return is_changed_ ? kDone : kFailed;
    }
    if (const SystemStore* const store = system_store())
      change_system(*store);
    else
      print_outcome("the system trust store", fail(ErrorCode::kNotFound, "no supported trust store was found"));
    const char* const home = std::getenv("HOME");
    const std::vector<std::string> browsers = browser_stores(home == nullptr ? "" : home);
    for (const std::string& dir : browsers) {
      print_outcome(dir, change([&](const TrustedCa& one) {
                      return args_.removes ? remove_from_browser(dir, one) : done(add_to_browser(dir, one));
                    }));
    }
    if (browsers.empty()) fmt::print("no Chromium or Firefox certificate store was found for this user\n");
    return is_changed_ ? kDone : kFailed;
  }

 private:
  static Result<bool> done(Result<void> changed) { return changed ? Result<bool>(true) : fail(changed.error()); }

  void change_system(const SystemStore& store) {
    Result<bool> changed =
        change([&](const TrustedCa& one) { return args_.removes ? remove_from(store, one) : done(add_to(store, one)); });
    if (!changed && changed.error().code() == ErrorCode::kPermissionDenied && args_.store.empty()) {
      changed = fail(ErrorCode::kPermissionDenied,
                     fmt::format("permission denied; run: sudo weir cert trust {}{}", source_, args_.removes ? " --remove" : ""));
    }
    print_outcome(store.dir, changed);
  }

  // Applies `change_one` to every CA. Returns whether any call changed the store.
  template <typename Change>
  Result<bool> change(Change change_one) {
    bool is_any = false;
    for (const TrustedCa& one : authorities_) {
      WEIR_TRY(const bool is_changed, change_one(one));
      is_any |= is_changed;
    }
    return is_any;
  }

  void print_outcome(const std::string& where, const Result<bool>& changed) {
    is_changed_ |= changed.value_or(false);
    if (!changed)
      fmt::print("not {} {}: {}\n", args_.removes ? "removed from" : "added to", where, changed.error().message());
    else if (*changed)
      fmt::print("{} {}\n", args_.removes ? "removed from" : "added to", where);
    else
      fmt::print("{} does not contain the CA\n", where);
  }

  const CertTrustArgs& args_;
  std::string source_;
  std::vector<TrustedCa> authorities_;
  bool is_changed_ = false;
};

int trust(const CertTrustArgs& args) {
  const Result<std::string> source = find_source(args);
  if (!source) {
    command::report(source.error().message());
    return kFailed;
  }
  auto authorities = read_cas(*source);
  if (!authorities) {
    command::report(authorities.error().message());
    return kFailed;
  }
  return TrustUpdater(args, *source, std::move(*authorities)).run();
}

void declare_cert_trust(OptionList& options, CertTrustArgs& args) {
  options.text("file", args.file);
  options.flag("--remove", args.removes);
  options.text("--store", args.store);
  options.text("--data-dir", args.data_dir);
}

}  // namespace

extern constinit const Command kCertTrustCommand{"cert trust", kCertTrustPage, &command::action<declare_cert_trust, trust>};

}  // namespace weir::cli
