#include "weir/tls/session.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/tls/handshake_error.h"

namespace weir::tls {

// A BIO over the session's buffers. OpenSSL's memory BIO would double the CPU time.
struct SessionBio {
  static int write(BIO* bio, const char* data, int size) {
    Bytes& outgoing = static_cast<Session*>(BIO_get_data(bio))->outgoing;
    const auto* const bytes = reinterpret_cast<const std::byte*>(data);
    outgoing.insert(outgoing.end(), bytes, bytes + size);
    return size;
  }
  static int read(BIO* bio, char* into, int size) {
    Session& session = *static_cast<Session*>(BIO_get_data(bio));
    BIO_clear_retry_flags(bio);
    const size_t count = std::min(static_cast<size_t>(size), session.end_ - session.begin_);
    if (count == 0) {
      BIO_set_retry_read(bio);
      return -1;
    }
    std::memcpy(into, session.incoming_.get() + session.begin_, count);
    session.begin_ += count;
    return static_cast<int>(count);
  }
  static long control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }

  static BIO_METHOD* make_method() {
    BIO_METHOD* const method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "session");
    BIO_meth_set_write(method, write);
    BIO_meth_set_read(method, read);
    BIO_meth_set_ctrl(method, control);
    return method;
  }
  static BIO* make(Session& session) {
    static const BIO_METHOD* const method = make_method();
    BIO* const bio = BIO_new(method);
    BIO_set_data(bio, &session);
    BIO_set_init(bio, 1);
    return bio;
  }
};

namespace {

void expect_name(SSL* ssl, const std::string& host, bool verifies) {
  X509_VERIFY_PARAM* const rules = SSL_get0_param(ssl);
  const bool is_address = X509_VERIFY_PARAM_set1_ip_asc(rules, host.c_str()) == 1;
  ERR_clear_error();
  if (!is_address) SSL_set_tlsext_host_name(ssl, host.c_str());
  if (!verifies)
    X509_VERIFY_PARAM_set1_ip(rules, nullptr, 0);
  else if (!is_address)
    X509_VERIFY_PARAM_set1_host(rules, host.c_str(), host.size());
  X509_VERIFY_PARAM_set_hostflags(rules, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
}

// Idle connections should hold no buffer, but releasing it after each record of a burst is wasteful.
void keep_buffers(SSL* ssl, bool keeps) {
  if (keeps)
    SSL_clear_mode(ssl, SSL_MODE_RELEASE_BUFFERS);
  else
    SSL_set_mode(ssl, SSL_MODE_RELEASE_BUFFERS);
}

}  // namespace

Session::Session(ContextRef context, const std::string& host, TimestampMs now)
    : context_(std::move(context)), verification_(std::make_unique<Verification>()), ssl_(SSL_new(context_->handle())) {
  WEIR_ASSERT(ssl_ != nullptr);
  verification_->host = host;
  verification_->pinned = context_->pinned();
  verification_->allows_untrusted_peer = context_->allows_untrusted_peer();
  SSL_set_app_data(ssl_, verification_.get());
  BIO* const bio = SessionBio::make(*this);
  SSL_set_bio(ssl_, bio, bio);
  X509_VERIFY_PARAM_set_time(SSL_get0_param(ssl_), now / 1000);
  if (is_server()) {
    SSL_set_accept_state(ssl_);
  } else {
    expect_name(ssl_, host, context_->verifies_name());
    SSL_set_connect_state(ssl_);
  }
}

Session::~Session() { SSL_free(ssl_); }

Session::Step Session::classify(int result) {
  switch (SSL_get_error(ssl_, result)) {
    case SSL_ERROR_NONE: return Step::kDone;
    case SSL_ERROR_WANT_READ: return Step::kNeedsBytes;
    case SSL_ERROR_ZERO_RETURN: return Step::kEnded;
    default: break;
  }
  if (error_.empty()) error_ = handshake_error(*verification_);
  ERR_clear_error();
  return Step::kFailed;
}

Session::Step Session::handshake() {
  ERR_clear_error();
  return classify(SSL_do_handshake(ssl_));
}

Session::Step Session::read(MutableBytes into, size_t& count) {
  count = 0;
  ERR_clear_error();
  while (count < into.size()) {
    size_t some = 0;
    keep_buffers(ssl_, end_ - begin_ > 2 * kRecordBytes);
    const Step step = classify(SSL_read_ex(ssl_, into.data() + count, into.size() - count, &some));
    if (step != Step::kDone) return count > 0 ? Step::kDone : step;
    count += some;
  }
  return Step::kDone;
}

Session::Step Session::peek() {
  std::byte first;
  size_t count = 0;
  ERR_clear_error();
  return classify(SSL_peek_ex(ssl_, &first, 1, &count));
}

Session::Step Session::seal(ByteView plain, bool more_follows) {
  size_t count = 0;
  keep_buffers(ssl_, more_follows);
  ERR_clear_error();
  const Step step = classify(SSL_write_ex(ssl_, plain.data(), plain.size(), &count));
  WEIR_ASSERT(step != Step::kDone || count == plain.size(), count, plain.size());
  return step;
}

void Session::send_close_notify() {
  SSL_shutdown(ssl_);
  ERR_clear_error();
}

bool Session::may_write_during_read() const { return SSL_version(ssl_) >= TLS1_3_VERSION; }

MutableBytes Session::input_buffer(size_t bytes) {
  WEIR_ASSERT(begin_ == end_, begin_, end_);
  begin_ = end_ = 0;
  if (capacity_ < bytes) {
    incoming_ = std::make_unique_for_overwrite<std::byte[]>(bytes);
    capacity_ = bytes;
  }
  return {incoming_.get(), capacity_};
}

void Session::release_input_buffer() {
  if (begin_ != end_) return;
  incoming_.reset();
  capacity_ = begin_ = end_ = 0;
}

const std::string& Session::untrusted_reason() const { return verification_->rejection; }
bool Session::has_ca_mismatch() const { return verification_->has_ca_mismatch; }

Bytes Session::peer_certificate() const {
  const bool is_verified = SSL_get_verify_mode(ssl_) != SSL_VERIFY_NONE && SSL_get_verify_result(ssl_) == X509_V_OK &&
                           verification_->rejection.empty();
  X509* const certificate = SSL_get0_peer_certificate(ssl_);
  return is_verified && certificate != nullptr ? to_der(certificate) : Bytes();
}

Bytes Session::channel_binding() const {
  X509* const certificate = is_server() ? SSL_get_certificate(ssl_) : SSL_get0_peer_certificate(ssl_);
  return certificate != nullptr ? end_point_hash(certificate) : Bytes();
}

}  // namespace weir::tls
