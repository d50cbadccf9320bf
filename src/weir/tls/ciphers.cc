#include "weir/tls/ciphers.h"

#include <fmt/core.h>

#include "weir/tls/openssl.h"

namespace weir::tls {
namespace {

// Forward secrecy and authenticated encryption only, as in TLS 1.3.
constexpr const char* kSafeCiphers = "ECDHE+AESGCM:ECDHE+CHACHA20";

struct CipherLists {
  std::string before_13;
  std::string since_13;
};

void add_cipher(std::string& list, std::string_view name) {
  if (!list.empty()) list += ':';
  list += name;
}

// Each name is checked separately, because OpenSSL accepts a list in which it knows only some names.
bool is_cipher(SSL_CTX* context, const std::string& name) {
  const bool is_rule = std::string_view("!-+@").find(name.front()) != std::string_view::npos;
  const bool is_known = is_rule || SSL_CTX_set_cipher_list(context, name.c_str()) == 1;
  ERR_clear_error();
  return is_known;
}

Result<CipherLists> sort_ciphers(SSL_CTX* context, const std::string& names) {
  CipherLists lists;
  for (size_t at = 0; at < names.size();) {
    const size_t end = std::min(names.find_first_of(",: ", at), names.size());
    const std::string name = names.substr(at, end - at);
    at = end + 1;
    if (name.empty()) continue;
    const bool is_standard = name.starts_with("TLS_");
    const std::string known = is_standard ? OPENSSL_cipher_name(name.c_str()) : name;
    const bool is_13 = is_standard && name.find("_WITH_") == std::string::npos;
    if (known == "(NONE)" || (!is_13 && !is_cipher(context, known))) {
      return fail(ErrorCode::kInvalidArgument, fmt::format("ssl.cipher.suites: unknown cipher suite {}", name));
    }
    add_cipher(is_13 ? lists.since_13 : lists.before_13, known);
  }
  return lists;
}

}  // namespace

Result<void> set_ciphers(ssl_ctx_st* context, const std::string& names) {
  WEIR_TRY(CipherLists lists, sort_ciphers(context, names));
  const bool is_default = lists.before_13.empty() && lists.since_13.empty();
  if (is_default)
    lists.before_13 = kSafeCiphers;
  else if (lists.before_13.empty())
    SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  else if (lists.since_13.empty())
    SSL_CTX_set_max_proto_version(context, TLS1_2_VERSION);
  const bool is_good = (lists.before_13.empty() || SSL_CTX_set_cipher_list(context, lists.before_13.c_str()) == 1) &&
                       (lists.since_13.empty() || SSL_CTX_set_ciphersuites(context, lists.since_13.c_str()) == 1);
  if (is_good) return {};
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("ssl.cipher.suites: {} matches no cipher suite ({})", names, take_openssl_error()));
}

}  // namespace weir::tls
