#include "weir/tls/handshake_error.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/tls/settings.h"

namespace weir::tls {
namespace {

constexpr size_t kLoggedNamesMax = 8;
constexpr size_t kLoggedCharsMax = 300;

// Truncates peer-supplied text and replaces its control characters.
std::string sanitize_for_log(std::string text) {
  if (text.size() > kLoggedCharsMax) text = text.substr(0, kLoggedCharsMax) + "...";
  std::replace_if(text.begin(), text.end(), [](unsigned char c) { return c < ' ' || c == 0x7f; }, '?');
  return text;
}

std::string one_line(X509_NAME* name) {
  const BioPtr out(BIO_new(BIO_s_mem()));
  X509_NAME_print_ex(out.get(), name, 0, XN_FLAG_ONELINE & ~ASN1_STRFLGS_ESC_MSB);
  return sanitize_for_log(text_in(out.get()));
}

// The certificate's alternative names, or its subject if it has none.
std::string names_of(X509* certificate) {
  std::vector<std::string> names = names_in(certificate);
  names.resize(std::min(names.size(), kLoggedNamesMax));
  std::string text = fmt::format("{}", fmt::join(names, ", "));
  return text.empty() ? one_line(X509_get_subject_name(certificate)) : sanitize_for_log(std::move(text));
}

std::string certificate_error(int error, X509* certificate, const std::string& host) {
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return fmt::format("the peer's certificate ({}) expired on {}; renew it", one_line(X509_get_subject_name(certificate)),
                         date_text(to_timestamp(X509_get0_notAfter(certificate))));
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return fmt::format("the peer's certificate ({}) is not valid before {}; check the clocks of both machines",
                         one_line(X509_get_subject_name(certificate)), date_text(to_timestamp(X509_get0_notBefore(certificate))));
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return fmt::format(
          "the peer's certificate is not valid for {}, only for {}; connect using one of those names, or add {} to the "
          "certificate",
          host, names_of(certificate), host);
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return fmt::format(
          "the peer's certificate is signed by untrusted CA \"{}\"; add that CA's certificate to "
          "ssl.truststore.location",
          one_line(X509_get_issuer_name(certificate)));
    case X509_V_ERR_APPLICATION_VERIFICATION: return "the peer's certificate has an empty subject";
    default: return fmt::format("the peer's certificate was rejected: {}", X509_verify_cert_error_string(error));
  }
}

// True for the errors that a client with a pinned fingerprint gets from another CA.
bool is_unknown_ca(int error) {
  return error == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN || error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT ||
         error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY;
}

std::string pin_mismatch_error(X509* certificate) {
  return fmt::format("the peer's certificate is signed by \"{}\", which is not the expected CA",
                     one_line(X509_get_issuer_name(certificate)));
}

// Explains the alert that the peer sent before it closed the connection.
std::string_view alert_message(int alert) {
  switch (alert) {
    case SSL_AD_UNKNOWN_CA:
    case SSL_AD_CERTIFICATE_UNKNOWN:
    case SSL_AD_BAD_CERTIFICATE:
      return "the peer rejected our certificate; it must trust the issuing CA and connect using a name in the certificate";
    case SSL_AD_CERTIFICATE_EXPIRED:
      return "the peer reports that our certificate has expired; renew it, or check the peer's clock";
    case SSL_AD_CERTIFICATE_REQUIRED: return "the peer requires a client certificate; set ssl.keystore.location";
    case SSL_AD_HANDSHAKE_FAILURE:
      return "the peer has no cipher suite in common with us, or requires a client certificate (ssl.keystore.location)";
    case SSL_AD_PROTOCOL_VERSION: return "no TLS version in common with the peer";
    default: return "";
  }
}

// A Kafka request starts with a zero byte of its length, and an HTTP request with an uppercase method.
bool is_http(ByteView first) { return std::isupper(static_cast<unsigned char>(first.front())) != 0; }

// True if `ca` is untrusted but matches the pinned fingerprint.
bool is_pinned(int error, X509* ca, const std::string& pinned) {
  if (pinned.empty() || error != X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN) return false;
  return pinned == kAnyCa || as_text(certificate_hash(ca)).starts_with(pinned);
}

}  // namespace

int verify_callback(int preverify_ok, X509_STORE_CTX* store) {
  SSL* const ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
  X509* const certificate = X509_STORE_CTX_get_current_cert(store);
  const bool has_empty_subject = SSL_is_server(ssl) == 1 && X509_STORE_CTX_get_error_depth(store) == 0 &&
                                 X509_NAME_entry_count(X509_get_subject_name(certificate)) == 0;
  if (preverify_ok == 1 && has_empty_subject) {
    X509_STORE_CTX_set_error(store, X509_V_ERR_APPLICATION_VERIFICATION);
    preverify_ok = 0;
  }
  if (preverify_ok == 1) return 1;
  auto& verification = *static_cast<Verification*>(SSL_get_app_data(ssl));
  const int error = X509_STORE_CTX_get_error(store);
  if (is_pinned(error, certificate, verification.pinned)) {
    X509_STORE_CTX_set_error(store, X509_V_OK);
    return 1;
  }
  if (verification.rejection.empty()) {
    verification.has_ca_mismatch = !verification.pinned.empty() && is_unknown_ca(error);
    verification.rejection =
        verification.has_ca_mismatch ? pin_mismatch_error(certificate) : certificate_error(error, certificate, verification.host);
  }
  return verification.allows_untrusted_peer ? 1 : 0;
}

std::string handshake_error(const Verification& verification) {
  const int reason = ERR_GET_REASON(ERR_peek_last_error());
  const std::string text = take_openssl_error();
  if (!verification.rejection.empty()) return verification.rejection;
  if (verification.is_peer_node && reason == SSL_AD_REASON_OFFSET + SSL_AD_UNKNOWN_CA) {
    return "the peer rejected our certificate: it is a node of another cluster; if this node lost its data and formed a second "
           "cluster, start it with an empty directory and --join";
  }
  const std::string_view alert = reason > SSL_AD_REASON_OFFSET ? alert_message(reason - SSL_AD_REASON_OFFSET) : "";
  if (!alert.empty()) return std::string(alert);
  switch (reason) {
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_VERSION_TOO_LOW: return "the peer supports none of the enabled TLS versions (ssl.enabled.protocols)";
    case SSL_R_NO_SHARED_CIPHER: return "no cipher suite in common with the peer (ssl.cipher.suites)";
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE: return "the peer sent no certificate, but ssl.client.auth=required";
    default: return fmt::format("the handshake failed: {}", text);
  }
}

std::string plaintext_peer_error(ByteView first, bool is_server) {
  if (!is_server) return "the peer does not use TLS; connect without TLS (security.protocol), or to a TLS port";
  if (first.front() == std::byte{0})
    return "the peer sent a plaintext Kafka request; set security.protocol=SSL or SASL_SSL on the client";
  if (is_http(first)) return "the peer sent a plaintext HTTP request; use https://";
  return "the peer does not use TLS";
}

std::string_view plaintext_response(ByteView first) {
  constexpr std::string_view kUseHttps =
      "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nContent-Length: 39\r\nConnection: close\r\n\r\n"
      "This port requires TLS; use https://.\r\n";
  return is_http(first) ? kUseHttps : "";
}

}  // namespace weir::tls
