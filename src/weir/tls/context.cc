#include "weir/tls/context.h"

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/split.h"
#include "weir/tls/handshake_error.h"
#include "weir/tls/material.h"

namespace weir::tls {
namespace {

int protocol_of(Version version) { return version == Version::k12 ? TLS1_2_VERSION : TLS1_3_VERSION; }

// Renegotiation and compression are disabled because both have enabled attacks. Session resumption is disabled because it would
// bypass a certificate that has since been replaced or has expired.
void set_rules(SSL_CTX* context, const Settings& settings) {
  SSL_CTX_set_min_proto_version(context, protocol_of(settings.min_version));
  SSL_CTX_set_max_proto_version(context, protocol_of(settings.max_version));
  SSL_CTX_set_options(context,
                      SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET | SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  // As in Java, any trusted certificate is a trust anchor, even if it is not self-signed.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
}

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
  for (const std::string_view part : nonempty_parts(names, ",: ")) {
    const std::string name(part);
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

// `names` is Settings::ciphers. If all suites belong to one TLS version, only that version is enabled. Errors: kInvalidArgument,
// naming the unknown suite.
Result<void> set_ciphers(SSL_CTX* context, const std::string& names) {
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

Result<void> show(SSL_CTX* context, const Identity& identity, const std::string& from) {
  bool is_good = SSL_CTX_use_certificate(context, identity.chain.front().get()) == 1 &&
                 SSL_CTX_use_PrivateKey(context, identity.key.get()) == 1;
  for (size_t i = 1; is_good && i < identity.chain.size(); ++i) {
    is_good = SSL_CTX_add1_chain_cert(context, identity.chain[i].get()) == 1;
  }
  if (is_good) return {};
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("cannot use the certificate in {} ({}); create a new certificate", from, take_openssl_error()));
}

// The length-prefixed ALPN protocol (RFC 7301) that nodes offer. Other servers ignore it.
constexpr std::string_view kNodeProtocol = "\x09weir-node";

void offer_as_node(SSL_CTX* context) {
  const int failed = SSL_CTX_set_alpn_protos(context, reinterpret_cast<const unsigned char*>(kNodeProtocol.data()),
                                             static_cast<unsigned>(kNodeProtocol.size()));
  WEIR_ASSERT(failed == 0);
}

// ALPN callback: notes whether the client is a node, for the error message if the handshake fails. It selects no protocol.
int note_node(SSL* ssl, const unsigned char**, unsigned char*, const unsigned char* offered, unsigned size, void*) {
  static_cast<Verification*>(SSL_get_app_data(ssl))->is_peer_node =
      std::string_view(reinterpret_cast<const char*>(offered), size) == kNodeProtocol;
  return SSL_TLSEXT_ERR_NOACK;
}

// ClientHello callback: presents `identity`, the node certificate, to clients that offer kNodeProtocol.
int choose_for_nodes(SSL* ssl, int* alert, void* identity) {
  const unsigned char* offered = nullptr;
  size_t size = 0;
  constexpr size_t kListLengthBytes = 2;
  if (SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_application_layer_protocol_negotiation, &offered, &size) != 1 ||
      size != kListLengthBytes + kNodeProtocol.size() ||
      std::string_view(reinterpret_cast<const char*>(offered) + kListLengthBytes, kNodeProtocol.size()) != kNodeProtocol) {
    return SSL_CLIENT_HELLO_SUCCESS;
  }
  const auto& own = *static_cast<const Identity*>(identity);
  SSL_certs_clear(ssl);
  bool is_good = SSL_use_certificate(ssl, own.chain.front().get()) == 1 && SSL_use_PrivateKey(ssl, own.key.get()) == 1;
  for (size_t i = 1; is_good && i < own.chain.size(); ++i) is_good = SSL_add1_chain_cert(ssl, own.chain[i].get()) == 1;
  if (is_good) return SSL_CLIENT_HELLO_SUCCESS;
  *alert = SSL_AD_INTERNAL_ERROR;
  return SSL_CLIENT_HELLO_ERROR;
}

// The identity presented to clients other than nodes.
Result<Identity> override_identity(const Settings& settings, const Material& material, TimestampMs now) {
  return identity_of({.certificate = {.file = settings.override_certificate}}, {.certificate = material.override_certificate},
                     now);
}

Result<void> trust(SSL_CTX* context, Side side, const Settings& settings, const Material& material) {
  if (!settings.pinned.empty()) {
    WEIR_ASSERT(settings.pinned.size() >= kPinBytes && settings.trusted.empty(), settings.pinned.size());
    return {};
  }
  if (settings.trusted.empty()) {
    if (side == Side::kServer) {
      return fail(ErrorCode::kInvalidArgument, "ssl.client.auth requires trusted CA certificates; set ssl.truststore.location");
    }
    SSL_CTX_set_default_verify_paths(context);
    return {};
  }
  WEIR_TRY(const std::vector<CertificatePtr> trusted, trusted_of(settings, material));
  for (const CertificatePtr& certificate : trusted) {
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate.get());
    if (side == Side::kServer) SSL_CTX_add_client_CA(context, certificate.get());
  }
  ERR_clear_error();
  return {};
}

int verify_mode(Side side, const Settings& settings) {
  if (side == Side::kClient) return settings.verifies_server ? SSL_VERIFY_PEER : SSL_VERIFY_NONE;
  switch (settings.client_certificate) {
    case ClientCertificate::kNone: return SSL_VERIFY_NONE;
    case ClientCertificate::kIfTrusted:
    case ClientCertificate::kRequested: return SSL_VERIFY_PEER;
    case ClientCertificate::kRequired: return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  }
  return SSL_VERIFY_PEER;
}

}  // namespace

Result<ContextRef> Context::make(Side side, const Settings& settings, const Material& material, TimestampMs now) {
  SSL_CTX* const handle = SSL_CTX_new(side == Side::kServer ? TLS_server_method() : TLS_client_method());
  if (handle == nullptr) return fail(ErrorCode::kInternal, take_openssl_error());
  const std::shared_ptr<Context> context(new Context(side, handle));
  context->verifies_name_ = settings.verifies_name;
  context->allows_untrusted_peer_ = side == Side::kServer && settings.client_certificate == ClientCertificate::kIfTrusted;
  context->pinned_ = settings.pinned;
  set_rules(handle, settings);
  WEIR_CHECK(set_ciphers(handle, settings.ciphers));
  if (!settings.certificate.empty()) {
    WEIR_TRY(Identity identity, identity_of(settings, material, now));
    std::string from = settings.certificate.file.empty() ? "ssl.keystore.certificate.chain" : settings.certificate.file;
    if (!material.override_certificate.empty()) {
      context->node_identity_ = std::make_shared<const Identity>(std::move(identity));
      SSL_CTX_set_client_hello_cb(handle, choose_for_nodes, const_cast<Identity*>(context->node_identity_.get()));
      WEIR_TRY(identity, override_identity(settings, material, now));
      from = settings.override_certificate;
    }
    WEIR_CHECK(show(handle, identity, from));
    context->expires_ms_ = to_timestamp(X509_get0_notAfter(identity.chain.front().get()));
  } else if (side == Side::kServer) {
    return fail(ErrorCode::kInvalidArgument,
                "TLS requires a certificate and its private key; set ssl.keystore.location to a PEM or PKCS12 file");
  }
  if (side == Side::kClient && (settings.is_node || !settings.pinned.empty())) offer_as_node(handle);
  if (side == Side::kServer) SSL_CTX_set_alpn_select_cb(handle, note_node, nullptr);
  const int mode = verify_mode(side, settings);
  if (mode != SSL_VERIFY_NONE) WEIR_CHECK(trust(handle, side, settings, material));
  SSL_CTX_set_verify(handle, mode, mode == SSL_VERIFY_NONE ? nullptr : verify_callback);
  return context;
}

Context::~Context() { SSL_CTX_free(handle_); }

}  // namespace weir::tls
