#include "weir/tls/stream.h"

#include <algorithm>

#include "weir/runtime/close_timer.h"
#include "weir/tls/gather.h"
#include "weir/tls/handshake_error.h"

namespace weir::tls {
namespace {

using Step = Session::Step;

constexpr size_t kRecordOverhead = 64;                            // more than any cipher adds
constexpr size_t kReadBytesMin = kRecordBytes + kRecordOverhead;  // of ciphertext
constexpr size_t kReadBytesMax = 256 << 10;
constexpr size_t kHandshakeBytes = 4 << 10;
// Limit for output, such as key updates, that the peer can trigger between two writes.
constexpr size_t kUnsentBytesMax = 16 << 10;
constexpr int kWritesInline = 16;

// A detached coroutine. It runs until its first suspension when called, and frees itself when it ends.
struct DetachedWrite {
  struct promise_type : runtime::PooledFrame {
    DetachedWrite get_return_object() const noexcept { return {}; }
    std::suspend_never initial_suspend() const noexcept { return {}; }
    std::suspend_never final_suspend() const noexcept { return {}; }
    void return_void() const noexcept {}
    [[noreturn]] void unhandled_exception() const noexcept { std::terminate(); }
  };
};

// Best effort: the caller closes `to` immediately, which ends the write if the peer is not reading.
DetachedWrite send_final_bytes(std::shared_ptr<runtime::Stream> to, Bytes words) {
  const ByteView part(words);
  (void)co_await to->write_all({&part, 1});
}

bool begins_with_tls(ByteView first, bool is_server) {
  constexpr std::byte kHandshakeRecord{22};
  constexpr std::byte kAlertRecord{21};
  return first.front() == kHandshakeRecord || (!is_server && first.front() == kAlertRecord);
}

// Encrypts records until the output reaches kWriteBytes or the input is consumed.
Step seal_some(Session& session, Gather& gather) {
  std::array<std::byte, kRecordBytes> space;
  const size_t bytes = gather.left();
  session.outgoing.reserve(std::min(bytes + (bytes / kRecordBytes + 1) * kRecordOverhead, kWriteBytes) + session.outgoing.size());
  while (!gather.is_done() && session.outgoing.size() + kReadBytesMin <= kWriteBytes) {
    const ByteView plain = gather.next(space);
    if (const Step step = session.seal(plain, !gather.is_done()); step != Step::kDone) return step;
  }
  return Step::kDone;
}

}  // namespace

Stream::Stream(StreamContext& common, std::shared_ptr<runtime::Stream> underlying, ContextRef context, const std::string& host)
    : common_(common),
      executor_(&common.underlying.executor),
      underlying_(std::move(underlying)),
      session_(std::move(context), host, common.underlying.clock.wall_ms()) {}

std::unexpected<Error> Stream::failure(const std::string& reason) const {
  if (closed_ || reason.empty()) return fail(ErrorCode::kConnectionClosed);
  const ErrorCode code = session_.has_ca_mismatch() ? ErrorCode::kPermissionDenied : ErrorCode::kConnectionClosed;
  return fail(code, fmt::format("TLS connection with {} failed: {}", peer().text(), reason));
}

bool Stream::detach() {
  auto* const movable = dynamic_cast<runtime::MovableStream*>(underlying_.get());
  return phase_ == Phase::kOpen && !closed_ && movable != nullptr && movable->detach();
}

void Stream::attach(runtime::Executor& executor) {
  executor_ = &executor;
  dynamic_cast<runtime::MovableStream&>(*underlying_).attach(executor);
}

// --- handshake ---

runtime::Task<Result<void>> Stream::open() {
  if (closed_) co_return failure("");
  if (phase_ == Phase::kNew) {
    phase_ = Phase::kHandshake;
    runtime::CloseTimer timer(*underlying_);
    common_.underlying.executor.arm(timer, common_.underlying.executor.now() + kHandshakeTimeout);
    Result<void> result = co_await handshake();
    if (timer.has_fired) result = fail(ErrorCode::kConnectionClosed, "the handshake timed out");
    finish_handshake(result);
  } else if (phase_ == Phase::kHandshake) {
    const Result<void> waited = co_await handshake_done_.wait(common_.underlying.executor);
    WEIR_ASSERT(waited.has_value());
  }
  if (closed_ || phase_ != Phase::kOpen) co_return failure(failure_reason_);
  co_return Result<void>();
}

void Stream::finish_handshake(const Result<void>& result) {
  phase_ = result && !closed_ ? Phase::kOpen : Phase::kFailed;
  if (phase_ == Phase::kOpen) {
    peer_certificate_ = session_.peer_certificate();
    channel_binding_ = session_.channel_binding();
    if (session_.is_server() && !session_.untrusted_reason().empty()) {
      common_.failure_log.add(
          fmt::format("ignoring the client certificate of {}: {}", peer().text(), session_.untrusted_reason()),
          common_.underlying.executor.now());
    }
    session_.outgoing = Bytes();
  } else {
    if (!result) failure_reason_ = result.error().message();
    const bool is_news = !closed_ && !failure_reason_.empty();
    if (is_news && session_.is_server()) {
      common_.failure_log.add(fmt::format("TLS connection with {} failed: {}", peer().text(), failure_reason_),
                              common_.underlying.executor.now());
    }
    underlying_->close();
  }
  handshake_done_.set();
}

runtime::Task<Result<void>> Stream::handshake() {
  if (session_.is_server()) WEIR_CO_CHECK(co_await receive_first_bytes());
  for (bool is_first = !session_.is_server();; is_first = false) {
    WEIR_CO_TRY(const Step step, co_await handshake_step());
    // Send after a failure too: the output is the alert.
    const Result<void> sent = co_await send_outgoing(false);
    if (step == Step::kDone) co_return sent;
    if (step != Step::kNeedsBytes) co_return fail(ErrorCode::kConnectionClosed, session_.error());
    WEIR_CO_CHECK(sent);
    if (is_first) {
      WEIR_CO_CHECK(co_await receive_first_bytes());
      continue;
    }
    WEIR_CO_TRY(const size_t count, co_await receive(kHandshakeBytes, 1));
    if (count == 0) co_return fail(ErrorCode::kConnectionClosed, "the peer closed the connection during the handshake");
  }
}

// A client that closes without sending anything, such as a port probe, is not logged.
runtime::Task<Result<void>> Stream::receive_first_bytes() {
  WEIR_CO_TRY(const size_t count, co_await receive(kHandshakeBytes, 1));
  if (count == 0)
    co_return fail(ErrorCode::kConnectionClosed,
                   session_.is_server() ? "" : "the peer closed the connection during the handshake");
  if (begins_with_tls(session_.waiting(), session_.is_server())) co_return Result<void>();
  if (session_.is_server()) {
    const ByteView response = as_bytes(plaintext_response(session_.waiting()));
    (void)co_await underlying_->write_all({&response, 1});
  }
  co_return fail(ErrorCode::kConnectionClosed, plaintext_peer_error(session_.waiting(), session_.is_server()));
}

// Key exchange and signatures take a millisecond. Offloading keeps thousands of reconnecting clients from stalling the others.
runtime::Task<Result<Step>> Stream::handshake_step() {
  runtime::Executor& executor = common_.underlying.executor;
  WEIR_CO_CHECK(co_await common_.handshakes.acquire(executor));
  const runtime::HeldPermit held(common_.handshakes);
  if (closed_) co_return failure("");
  const Step step = co_await common_.underlying.offload.run(executor, [this] { return session_.handshake(); });
  co_return step;
}

// --- reading ---

// Reads ciphertext. Returns 0 at the end of the connection.
runtime::Task<Result<size_t>> Stream::receive(size_t bytes, size_t worth_waking) {
  WEIR_CO_TRY(const size_t count, co_await underlying_->read_some(session_.input_buffer(bytes), worth_waking));
  session_.received(count);
  co_return count;
}

Result<void> Stream::check_reading(Step step) {
  std::string reason;
  if (step == Step::kFailed)
    reason = session_.error();
  else if (session_.outgoing.size() > kUnsentBytesMax)
    reason = "the peer requested too many key updates";
  else if (!session_.outgoing.empty() && !session_.may_write_during_read())
    reason = "the peer requested renegotiation, which is not supported";
  if (reason.empty()) return {};
  flush_and_close();
  return failure(reason);
}

runtime::Task<Result<size_t>> Stream::read_some(MutableBytes into, size_t worth_waking) {
  WEIR_ASSERT(!into.empty());
  if (phase_ != Phase::kOpen) WEIR_CO_CHECK(co_await open());
  for (;;) {
    if (closed_) co_return failure("");
    size_t count = 0;
    const Step step = session_.read(into, count);
    WEIR_CO_CHECK(check_reading(step));
    if (step == Step::kDone) co_return count;
    if (step == Step::kEnded) co_return size_t{0};
    // OpenSSL may already hold the start of a record, so fewer bytes remain to arrive than the caller asked for.
    const size_t worth = worth_waking > kReadBytesMin ? worth_waking - kReadBytesMin : 1;
    WEIR_CO_TRY(const size_t received, co_await receive(std::clamp(into.size(), kReadBytesMin, kReadBytesMax), worth));
    if (received == 0) co_return size_t{0};  // no close_notify: the message framing detects truncation
  }
}

runtime::Task<Result<void>> Stream::readable() {
  if (phase_ != Phase::kOpen) WEIR_CO_CHECK(co_await open());
  if (closed_) co_return failure("");
  // For any result but kNeedsBytes, the next read returns data or the error.
  if (session_.peek() != Step::kNeedsBytes) co_return Result<void>();
  session_.release_input_buffer();
  co_return co_await underlying_->readable();
}

// --- writing ---

// One call at a time. Output that reads produce meanwhile goes into a new buffer.
runtime::Task<Result<void>> Stream::send_outgoing(bool more_follows) {
  if (session_.outgoing.empty()) co_return Result<void>();
  Bytes leaving = std::exchange(session_.outgoing, Bytes());
  const ByteView part(leaving);
  Result<void> sent = co_await underlying_->write_all({&part, 1}, more_follows);
  if (session_.outgoing.empty()) {
    leaving.clear();
    session_.outgoing = std::move(leaving);  // reuse its capacity
  }
  co_return sent;
}

runtime::Task<Result<void>> Stream::write_all(std::span<const ByteView> parts, bool more_follows) {
  if (phase_ != Phase::kOpen) WEIR_CO_CHECK(co_await open());
  Gather gather(parts);
  for (int writes = 1; !gather.is_done(); ++writes) {
    if (closed_) co_return failure("");
    if (seal_some(session_, gather) != Step::kDone) co_return failure(session_.error());
    writing_ = true;
    const Result<void> sent = co_await send_outgoing(more_follows || !gather.is_done());
    writing_ = false;
    WEIR_CO_CHECK(sent);
    if (writes % kWritesInline == 0) co_await runtime::yield(*executor_);
  }
  if (!more_follows && session_.outgoing.empty()) session_.outgoing = Bytes();  // idle connections hold no buffer
  if (closed_) co_return failure("");
  co_return Result<void>();
}

// Sends OpenSSL's remaining output, such as an alert, unless a write is in progress and would delay it.
void Stream::flush_and_close() {
  if (!writing_ && !session_.outgoing.empty()) send_final_bytes(underlying_, std::exchange(session_.outgoing, Bytes()));
  underlying_->close();
}

// close_notify lets the peer distinguish a clean close from truncation.
void Stream::close() {
  if (closed_) return;
  closed_ = true;
  if (phase_ != Phase::kOpen) return underlying_->close();
  if (!writing_) session_.send_close_notify();
  flush_and_close();
}

}  // namespace weir::tls
