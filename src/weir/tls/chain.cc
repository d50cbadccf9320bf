#include "weir/tls/chain.h"

#include <array>

#include <fmt/core.h>

#include "weir/runtime/close_timer.h"
#include "weir/tls/openssl.h"

namespace weir::tls {
namespace {

using ContextPtr = std::unique_ptr<SSL_CTX, Deleter<SSL_CTX_free>>;
using SslPtr = std::unique_ptr<SSL, Deleter<SSL_free>>;
using StorePtr = std::unique_ptr<X509_STORE, Deleter<X509_STORE_free>>;
using StoreContextPtr = std::unique_ptr<X509_STORE_CTX, Deleter<X509_STORE_CTX_free>>;

constexpr size_t kChainReadBytes = 16 << 10;
constexpr size_t kChainMax = 16;  // certificates; any further ones are ignored

struct FreeStack {
  void operator()(STACK_OF(X509) * all) const { sk_X509_pop_free(all, X509_free); }
};
using ChainStackPtr = std::unique_ptr<STACK_OF(X509), FreeStack>;

// A TLS client that accepts any certificate. It can send nothing but the handshake.
class ChainCollector {
 public:
  explicit ChainCollector(const std::string& host) : context_(SSL_CTX_new(TLS_client_method())), ssl_(SSL_new(context_.get())) {
    SSL_set_verify(ssl_.get(), SSL_VERIFY_NONE, nullptr);
    SSL_set_bio(ssl_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    const AddressOctets address(a2i_IPADDRESS(host.c_str()));
    if (address == nullptr) SSL_set_tlsext_host_name(ssl_.get(), host.c_str());
    SSL_set_connect_state(ssl_.get());
    ERR_clear_error();
  }

  // Continues the handshake. Returns true when certificates have arrived or the handshake has ended.
  bool go_on() {
    ERR_clear_error();
    const int done = SSL_do_handshake(ssl_.get());
    const bool waits = done != 1 && SSL_get_error(ssl_.get(), done) == SSL_ERROR_WANT_READ;
    ERR_clear_error();
    return !waits || SSL_get0_peer_certificate(ssl_.get()) != nullptr;
  }
  Bytes to_send() {
    Bytes bytes(BIO_ctrl_pending(SSL_get_wbio(ssl_.get())));
    if (!bytes.empty()) BIO_read(SSL_get_wbio(ssl_.get()), bytes.data(), static_cast<int>(bytes.size()));
    return bytes;
  }
  void take(ByteView bytes) { BIO_write(SSL_get_rbio(ssl_.get()), bytes.data(), static_cast<int>(bytes.size())); }
  Chain chain() const {
    Chain found;
    const STACK_OF(X509)* const all = SSL_get_peer_cert_chain(ssl_.get());
    for (int i = 0; i < sk_X509_num(all) && found.size() < kChainMax; ++i) found.push_back(to_der(sk_X509_value(all, i)));
    return found;
  }

 private:
  using AddressOctets = std::unique_ptr<ASN1_OCTET_STRING, Deleter<ASN1_OCTET_STRING_free>>;
  ContextPtr context_;
  SslPtr ssl_;
};

ChainStackPtr stack_of(const Chain& chain) {
  ChainStackPtr stack(sk_X509_new_null());
  for (const Bytes& one : chain) {
    if (Result<CertificatePtr> certificate = from_der(one)) sk_X509_push(stack.get(), certificate->release());
  }
  return stack;
}

// Builds the chain from `all` to a certificate in `trusted`. Errors: the verification failure.
Result<Chain> verified(STACK_OF(X509) * all, X509_STORE* trusted, TimestampMs now) {
  const StoreContextPtr check(X509_STORE_CTX_new());
  X509_STORE_CTX_init(check.get(), trusted, sk_X509_value(all, 0), all);
  X509_VERIFY_PARAM_set_time(X509_STORE_CTX_get0_param(check.get()), now / 1000);
  const bool is_good = X509_verify_cert(check.get()) == 1;
  ERR_clear_error();
  if (!is_good) {
    return fail(ErrorCode::kInvalidArgument, X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get())));
  }
  Chain found;
  const STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(check.get());
  for (int i = 0; i < sk_X509_num(chain); ++i) found.push_back(to_der(sk_X509_value(chain, i)));
  return found;
}

}  // namespace

Task<Result<Chain>> fetch_server_chain(runtime::Environment env, runtime::Endpoint server, Deadline deadline) {
  WEIR_CO_TRY(const std::unique_ptr<runtime::Stream> stream, co_await env.network.connect(server, deadline));
  runtime::CloseTimer timeout(*stream);
  env.executor.arm(timeout, deadline.when);
  ChainCollector collector(server.host);
  Bytes buffer(kChainReadBytes);
  while (!collector.go_on()) {
    const Bytes request = collector.to_send();
    const std::array<ByteView, 1> parts{request};
    if (!request.empty()) (void)co_await stream->write_all(parts);  // the server's reply decides the outcome
    const Result<size_t> count = co_await stream->read_some(buffer);
    if (timeout.has_fired)
      co_return fail(ErrorCode::kDeadlineExceeded, fmt::format("TLS handshake with {} timed out", server.text()));
    if (!count || *count == 0) break;
    collector.take(ByteView(buffer).first(*count));
  }
  Chain chain = collector.chain();
  if (chain.empty()) co_return fail(ErrorCode::kUnsupportedFeature, fmt::format("{} does not use TLS", server.text()));
  co_return chain;
}

Result<VerifiedChain> verify_chain(const Chain& chain, TimestampMs now) {
  const ChainStackPtr all = stack_of(chain);
  if (sk_X509_num(all.get()) == 0) return fail(ErrorCode::kInvalidArgument, "invalid certificate");
  const StorePtr here(X509_STORE_new());
  X509_STORE_set_default_paths(here.get());
  if (auto known = verified(all.get(), here.get(), now)) return VerifiedChain{std::move(*known), true};
  const StorePtr within(X509_STORE_new());
  for (int i = 0; i < sk_X509_num(all.get()); ++i) {
    X509* const one = sk_X509_value(all.get(), i);
    if (X509_self_signed(one, 1) == 1) X509_STORE_add_cert(within.get(), one);
  }
  ERR_clear_error();
  WEIR_TRY(Chain whole, verified(all.get(), within.get(), now));
  return VerifiedChain{std::move(whole), false};
}

}  // namespace weir::tls
