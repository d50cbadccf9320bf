// One side of a TLS connection, without I/O. Ciphertext and plaintext are exchanged through buffers.
//
// Owner: a Stream.
//
// Shard: only one thread may use it at a time. The handshake may run on a different thread than the other calls.
//
// Invariants: OpenSSL never blocks on a write. All output is appended to `outgoing` at once, so a read that produces output, such
// as a key update, cannot disturb a write.
#pragma once

#include <memory>
#include <string>

#include "weir/base/bytes.h"
#include "weir/tls/context.h"

struct ssl_st;

namespace weir::tls {

struct Verification;

// The maximum plaintext size of a record.
inline constexpr size_t kRecordBytes = 16 << 10;

class Session {
 public:
  enum class Step : uint8_t {
    kDone,
    kNeedsBytes,  // more input from the peer is required
    kEnded,       // the peer sent close_notify
    kFailed,      // fatal; error() gives the reason
  };

  // `host` is the name or address that a client connects to. Certificates are verified as of `now`.
  Session(ContextRef context, const std::string& host, TimestampMs now);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  Step handshake();
  // Reads the available plaintext, up to into.size(). `count` is nonzero on kDone.
  Step read(MutableBytes into, size_t& count);
  // Returns kDone if read() would return data.
  Step peek();
  // Encrypts one record of at most kRecordBytes. With `more_follows`, OpenSSL keeps its buffer for the next one.
  Step seal(ByteView plain, bool more_follows = false);
  void send_close_notify();
  // Returns true if a read can legitimately produce output, namely a TLS 1.3 key update. In TLS 1.2, such output rejects a
  // renegotiation.
  bool may_write_during_read() const;

  // A buffer of at least `bytes` for ciphertext from the peer. All earlier input must have been consumed.
  MutableBytes input_buffer(size_t bytes);
  void received(size_t count) { end_ = count; }
  ByteView waiting() const { return {incoming_.get() + begin_, end_ - begin_}; }
  void release_input_buffer();

  // Ciphertext to send to the peer.
  Bytes outgoing;

  bool is_server() const { return context_->side() == Side::kServer; }
  const std::string& error() const { return error_; }
  // After the handshake: why the peer's certificate was ignored, or empty if it was not.
  const std::string& untrusted_reason() const;
  // Returns true if the server's CA does not match the client's pinned fingerprint.
  bool has_ca_mismatch() const;
  // Both are valid after the handshake.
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
  std::string error_;
};

}  // namespace weir::tls
