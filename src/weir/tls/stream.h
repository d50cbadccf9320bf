// A Stream that adds TLS to another one.
//
// Owner: the caller of tls::Network, which must outlive the stream.
//
// Invariants:
// - No operation sees OpenSSL's state partly updated. OpenSSL is called only between awaits and, during the handshake, only by
//   the handshake.
// - Between awaits, session_.outgoing holds only output that reads produced. It is sent with the next write, which RFC 8446
//   (4.6.3) permits, so that a read never waits for a peer that is not reading.
#pragma once

#include <memory>

#include "weir/base/log.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/event.h"
#include "weir/runtime/movable_stream.h"
#include "weir/runtime/semaphore.h"
#include "weir/tls/handshake_failure_log.h"
#include "weir/tls/session.h"

namespace weir::tls {

// Measured from the first use of a stream to the end of its handshake.
inline constexpr Duration kHandshakeTimeout = 10s;
// The maximum size of a ciphertext write.
inline constexpr size_t kWriteBytes = 256 << 10;

// State shared by the streams of one Network.
struct StreamContext {
  runtime::Environment underlying;
  runtime::Semaphore handshakes;  // limits concurrent handshake computations
  HandshakeFailureLog failure_log;
};

class Stream final : public runtime::Stream, public runtime::MovableStream {
 public:
  Stream(StreamContext& common, std::shared_ptr<runtime::Stream> underlying, ContextRef context, const std::string& host);
  ~Stream() override { Stream::close(); }

  runtime::Task<Result<size_t>> read_some(MutableBytes into, size_t worth_waking) override;
  runtime::Task<Result<void>> readable() override;
  runtime::Task<Result<void>> write_all(std::span<const ByteView> parts, bool more_follows) override;
  void close() override;
  const runtime::Endpoint& peer() const override { return underlying_->peer(); }
  const runtime::Endpoint& local() const override { return underlying_->local(); }
  bool is_encrypted() const override { return true; }
  ByteView peer_certificate() const override { return peer_certificate_; }
  ByteView channel_binding() const override { return channel_binding_; }
  // Only the handshake uses the StreamContext, so an open stream can move to any shard.
  bool detach() override;
  void attach(runtime::Executor& executor) override;

 private:
  enum class Phase : uint8_t { kNew, kHandshake, kOpen, kFailed };

  // Not inlined, because its frame would enlarge that of every waiting read.
  [[gnu::noinline]] runtime::Task<Result<void>> open();
  runtime::Task<Result<void>> handshake();
  runtime::Task<Result<Session::Step>> handshake_step();
  runtime::Task<Result<void>> receive_first_bytes();
  runtime::Task<Result<size_t>> receive(size_t bytes, size_t worth_waking);
  runtime::Task<Result<void>> send_outgoing(bool more_follows);
  void finish_handshake(const Result<void>& result);
  Result<void> check_reading(Session::Step step);
  void flush_and_close();
  std::unexpected<Error> failure(const std::string& reason) const;

  StreamContext& common_;
  runtime::Executor* executor_;
  std::shared_ptr<runtime::Stream> underlying_;  // shared with the final write after close()
  Session session_;
  Phase phase_ = Phase::kNew;
  bool closed_ = false;
  bool writing_ = false;
  runtime::Event handshake_done_;  // the handshake has succeeded or failed
  std::string failure_reason_;
  Bytes peer_certificate_;
  Bytes channel_binding_;
};

}  // namespace weir::tls
