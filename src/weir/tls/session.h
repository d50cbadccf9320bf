// One side of one TLS connection without I/O: ciphertext goes in and comes out as bytes, and so does plaintext.
//
// Owner    a Stream. One thread at a time; the handshake may run on another than the rest.
// Holds    - OpenSSL never waits for room to write: all it has to say stands in `outgoing` at once, so that a read that must say
//            something (a new key) cannot disturb a write
#pragma once

#include <memory>
#include <string>

#include "weir/base/bytes.h"
#include "weir/tls/context.h"

struct ssl_st;

namespace weir::tls {

struct Verification;

// What fits into one record.
inline constexpr size_t kRecordBytes = 16 << 10;

class Session {
 public:
  enum class Step : uint8_t {
    kDone,
    kNeedsBytes,  // of the other side
    kEnded,       // the other side said so
    kFailed,      // why() says why; there is no way on
  };

  // `host` is whom a client wants to reach: a name or an address. Certificates are judged as of `now`.
  Session(ContextRef context, const std::string& host, TimestampMs now);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  Step handshake();
  // As much as there is, up to into.size(): `count` is not 0 when kDone.
  Step read(MutableBytes into, size_t& count);
  // kDone when read() would have something.
  Step peek();
  // Makes one record of at most kRecordBytes.
  Step seal(ByteView plain);
  void send_close_notify();
  // Whether a read may have something to say without anything being wrong: new keys. In TLS 1.2 it is a refusal of a new
  // handshake.
  bool may_write_during_read() const;

  // --- what comes from the other side ------------------------------------------------------------------------------------
  // Room for at least `bytes`; nothing may wait in it.
  MutableBytes input_buffer(size_t bytes);
  void received(size_t count) { end_ = count; }
  ByteView waiting() const { return {incoming_.get() + begin_, end_ - begin_}; }
  void release_input_buffer();

  // --- what is to be sent to it ------------------------------------------------------------------------------------------
  Bytes outgoing;

  bool is_server() const { return context_->side() == Side::kServer; }
  const std::string& why() const { return why_; }
  // After the handshake: why the certificate that the other side showed counts as none; empty when it does not.
  const std::string& untrusted_reason() const;
  // Whether a server is none of the authority that its client knows by a fingerprint.
  bool has_ca_mismatch() const;
  // Both after the handshake.
  Bytes peer_certificate() const;
  Bytes channel_binding() const;

 private:
  friend struct SessionBio;
  Step classify(int result);

  ContextRef context_;
  std::unique_ptr<Verification> verification_;
  ssl_st* ssl_;
  std::unique_ptr<std::byte[]> incoming_;
  size_t capacity_ = 0;
  size_t begin_ = 0;
  size_t end_ = 0;
  std::string why_;
};

}  // namespace weir::tls
