#include "weir/rpc/network_connection.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/reader.h"
#include "weir/base/text.h"
#include "weir/base/version.h"
#include "weir/protocol/api_versions.h"
#include "weir/protocol/foreign.h"
#include "weir/protocol/sasl_authenticate.h"
#include "weir/protocol/sasl_handshake.h"
#include "weir/runtime/sharded_stream.h"

namespace weir::rpc {

using protocol::ApiKey;
using protocol::ApiVersionsRequest;
using protocol::ApiVersionsResponse;

namespace {

// Keeps the network's message, such as a TLS error, if it has one.
Error connection_error(const Error& error, const runtime::Endpoint& to) {
  return {error.code(), error.message().empty() ? fmt::format("the connection to {} was lost", to.text()) : error.message()};
}

}  // namespace

Task<Result<ConnectionPtr>> NetworkConnection::open(runtime::Environment env, runtime::TaskGroup& group, runtime::Endpoint to,
                                                    ConnectionOptions options, Patience patience) {
  if (patience.stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  std::shared_ptr<NetworkConnection> connection(new NetworkConnection(env, to, std::move(options)));
  WEIR_CO_TRY(connection->stream_, co_await env.network.connect(to, patience.deadline));
  group.spawn(&write_loop, connection);
  group.spawn(&read_loop, connection);
  Result<void> agreed = co_await connection->negotiate_versions(patience);
  const std::shared_ptr<const auth::Identity> identity = connection->options_.identity;
  if (agreed && identity != nullptr) agreed = co_await connection->log_in(*identity, patience);
  if (!agreed) {
    connection->close();
    co_return fail(agreed.error());
  }
  co_return connection;
}

NetworkConnection::~NetworkConnection() { close(); }

// A broker that does not support the requested ApiVersions version responds in version 0 with error 35 and, since KIP-511, its
// supported range.
Task<Result<void>> NetworkConnection::negotiate_versions(Patience patience) {
  int16_t version = 4;  // version 5 adds only optional fields, and would cost a round trip with brokers before Kafka 4.4
  for (int attempt = 0; attempt < 2; ++attempt) {
    ApiVersionsRequest request;
    request.client_software_name = "weir";
    request.client_software_version = kVersion;
    const int32_t correlation = next_correlation();
    WEIR_CO_TRY(std::vector<SharedBytes> frame, protocol::request_frame(request, version, correlation, options_.client_id));
    WEIR_CO_TRY(const SharedBytes body,
                co_await exchange({ApiKey::kApiVersions, version, correlation}, std::move(frame), patience));
    Reader head(body.view());  // the error code is the first field in every version
    const bool rejected = from_wire(head.i16()) == ErrorCode::kUnsupportedVersion;
    WEIR_CO_TRY(const ApiVersionsResponse answer, protocol::decode<ApiVersionsResponse>(body, rejected ? int16_t{0} : version));
    for (const auto& row : answer.api_keys) {
      set_served(row.api_key, {row.min_version, row.max_version});
    }
    if (!rejected && answer.error_code != ErrorCode::kNone) {
      co_return fail(answer.error_code, fmt::format("{} rejected the ApiVersions request", to_.text()));
    }
    if (!rejected) co_return Result<void>();
    const auto range = served(ApiKey::kApiVersions);
    version = range.empty() ? int16_t{0} : std::min(range.last, static_cast<int16_t>(version - 1));
  }
  co_return fail(ErrorCode::kUnsupportedVersion,
                 fmt::format("{} and this client have no version of ApiVersions in common", to_.text()));
}

Task<Result<void>> NetworkConnection::log_in(const auth::Identity& configured, Patience patience) {
  auth::Identity identity = configured;
  if (configured.tokens != nullptr) {
    // Get the token first: the broker allows little time for the exchange.
    WEIR_CO_TRY(identity.password, co_await configured.tokens->next(patience.deadline, patience.stop));
  }
  protocol::SaslHandshakeRequest handshake;
  handshake.mechanism = identity.mechanism;
  WEIR_CO_TRY(const protocol::SaslHandshakeResponse chosen, co_await Connection::call(std::move(handshake), patience));
  if (chosen.error_code != ErrorCode::kNone) {
    co_return fail(chosen.error_code, fmt::format("{} does not support SASL mechanism {}; enabled mechanisms: {}", to_.text(),
                                                  identity.mechanism, fmt::join(chosen.mechanisms, ", ")));
  }
  Bytes nonce(auth::kNonceBytes);
  env_.random.fill(nonce);
  auth::ClientLogin login(identity, base64_encode(nonce));
  SharedBytes challenge;
  Duration lasts{0};
  for (;;) {
    auto message = co_await env_.offload.run(env_.executor, [&login, &challenge] { return login.respond(challenge.view()); });
    if (!message) co_return fail(message.error().within(to_.text()));
    if (!*message) break;
    protocol::SaslAuthenticateRequest next;
    next.auth_bytes = SharedBytes::copy_of(**message);
    WEIR_CO_TRY(const protocol::SaslAuthenticateResponse answer, co_await Connection::call(std::move(next), patience));
    if (answer.error_code != ErrorCode::kNone) {
      const std::string_view who = configured.tokens == nullptr ? "" : " rejected the token";
      co_return fail(answer.error_code,
                     fmt::format("{}{}: {}", to_.text(), who, answer.error_message.value_or("invalid username or password")));
    }
    challenge = answer.auth_bytes;
    lasts = std::chrono::milliseconds(answer.session_lifetime_ms);
  }
  // Add jitter, as the Java client does, so that connections do not all re-authenticate at once.
  const int64_t percent = 85 + static_cast<int64_t>(env_.random.word() % 10);
  reauthenticate_at_ = lasts > 0ms ? env_.executor.now() + lasts / 100 * percent : kFarFuture;
  co_return Result<void>();
}

Task<void> NetworkConnection::reauthenticate(Deadline deadline) {
  is_reauthenticating_ = true;
  const std::shared_ptr<const auth::Identity> identity = options_.identity;
  const Result<void> done = co_await log_in(*identity, {deadline, {}});
  is_reauthenticating_ = false;
  if (done)
    writer_.notify_all();
  else
    close_because(done.error());
}

Task<Result<void>> NetworkConnection::call(Call call, Patience patience, int16_t version_max) {
  const std::shared_ptr<NetworkConnection> alive = shared_from_this();
  const auto key = static_cast<ApiKey>(call.request_type.key);
  WEIR_CO_TRY(const int16_t version, version_of(key, version_max));
  const int32_t correlation = next_correlation();
  WEIR_CO_TRY(std::vector<SharedBytes> frame,
              protocol::request_frame(call.request_type, call.request, version, correlation, options_.client_id));
  WEIR_CO_TRY(const SharedBytes body, co_await exchange({key, version, correlation}, std::move(frame), patience, call.precheck));
  const Result<size_t> read = protocol::decode_into(call.answer_type, version, body.view(), &body, call.answer);
  if (!read) {
    close();
    co_return fail(read.error());
  }
  co_return Result<void>();
}

Task<Result<void>> NetworkConnection::post(Call call, Patience patience, int16_t version_max) {
  const std::shared_ptr<NetworkConnection> alive = shared_from_this();
  WEIR_CO_TRY(const int16_t version, version_of(static_cast<ApiKey>(call.request_type.key), version_max));
  const int32_t correlation = next_correlation();
  WEIR_CO_TRY(std::vector<SharedBytes> frame,
              protocol::request_frame(call.request_type, call.request, version, correlation, options_.client_id));
  WEIR_CO_CHECK(co_await exchange({std::nullopt, version, correlation}, std::move(frame), patience));
  co_return Result<void>();
}

Task<Result<SharedBytes>> NetworkConnection::exchange(RequestKey id, std::vector<SharedBytes> frame, Patience patience,
                                                      ResponsePrecheck* precheck) {
  if (!open_) co_return fail(ErrorCode::kConnectionClosed, fmt::format("the connection to {} is closed", to_.text()));
  const bool is_login = id.key == ApiKey::kSaslHandshake || id.key == ApiKey::kSaslAuthenticate;
  if (!is_login && unsent_.size() + waiting_.size() >= kInFlightMax) {
    co_return fail(ErrorCode::kUnavailable, "too many in-flight requests");
  }
  const auto mine = std::make_shared<Exchange>(id, std::move(frame));
  if (precheck != nullptr) mine->precheck.passes = precheck->passes;
  (is_login ? unsent_login_ : unsent_).push_back(mine);
  writer_.notify_all();
  // The request is already queued, so requests that arrive during re-authentication stay behind it.
  if (!is_login && !is_reauthenticating_ && env_.executor.now() >= reauthenticate_at_) co_await reauthenticate(patience.deadline);
  while (!mine->outcome) {
    const Result<void> woken = co_await mine->waiter.wait(env_.executor, patience.deadline, patience.stop);
    if (woken || mine->outcome) continue;
    if (woken.error().code() == ErrorCode::kCancelled) co_return fail(ErrorCode::kCancelled);
    const std::string_view what = id.key ? protocol::name_of(*id.key) : "the request";
    Error late(ErrorCode::kDeadlineExceeded, fmt::format("{} did not respond to {} in time", to_.text(), what));
    close_because(late);
    co_return fail(std::move(late));
  }
  if (precheck != nullptr) precheck->has_passed = mine->precheck.has_passed;
  co_return std::move(*mine->outcome);
}

Task<void> NetworkConnection::write_loop(std::shared_ptr<NetworkConnection> self) {
  while (self->open_) {
    auto& due = self->unsent_login_.empty() && !self->is_reauthenticating_ ? self->unsent_ : self->unsent_login_;
    if (due.empty()) {
      (void)co_await self->writer_.wait(self->env_.executor);
      continue;
    }
    std::vector<ByteView> parts;
    std::vector<std::shared_ptr<Exchange>> sending;
    while (!due.empty() && parts.size() < kSlicesPerWriteMax) {
      const std::shared_ptr<Exchange> next = std::move(due.front());
      due.pop_front();
      for (const SharedBytes& slice : next->frame) parts.push_back(slice.view());
      if (next->id.key) self->waiting_.push_back(next);  // before the write: the response may arrive before the write returns
      sending.push_back(next);
    }
    const Result<void> written = co_await self->stream_->write_all(parts);
    for (const auto& sent : sending) {
      sent->frame.clear();
      if (!sent->id.key && !sent->outcome) sent->finish(written ? Result<SharedBytes>() : fail(written.error()));
    }
    if (!written) self->close_because(connection_error(written.error(), self->to_));
  }
}

Task<void> NetworkConnection::read_loop(std::shared_ptr<NetworkConnection> self) {
  while (self->open_) {
    const Result<SharedBytes> frame = co_await self->read_frame();
    if (!frame) {
      self->close_because(frame.error());
      co_return;
    }
    const Result<void> taken = self->dispatch_response(*frame);
    if (!taken) self->close_because(taken.error());
  }
}

Task<Result<SharedBytes>> NetworkConnection::read_frame() {
  std::byte head[protocol::kFrameSizeBytes];
  WEIR_CO_CHECK(co_await read_exactly(*stream_, head));
  const auto size = load_be<int32_t>(head);
  if (size < 4 || static_cast<size_t>(size) > options_.frame_bytes_max) {
    if (const std::string_view other = protocol::foreign_protocol(size); !other.empty()) {
      co_return fail(ErrorCode::kMalformedFrame,
                     fmt::format("{} responded with {}: the port is not a plaintext Kafka listener", to_.text(), other));
    }
    co_return fail(ErrorCode::kMalformedFrame,
                   fmt::format("{} sent an invalid frame size of {} bytes; check that it is a Kafka broker", to_.text(), size));
  }
  const SharedBytes frame = SharedBytes::allocate(static_cast<size_t>(size));
  WEIR_CO_CHECK(co_await read_body(frame));
  co_return frame;
}

// On another shard, all reads of the body and its precheck cost one message each way.
Task<Result<void>> NetworkConnection::read_body(const SharedBytes& frame) {
  auto* const sharded = dynamic_cast<runtime::ShardedStream*>(stream_.get());
  if (sharded == nullptr || sharded->shard() == runtime::kControlShard || waiting_.empty())
    co_return co_await read_exactly(*stream_, frame.mutable_view());
  const std::shared_ptr<Exchange> due = waiting_.front();
  const auto read = [this, &frame, id = due->id, precheck = due->precheck](runtime::Stream& stream) {
    return read_and_precheck(stream, frame, id, precheck);
  };
  sharded->count(frame.size());
  WEIR_CO_TRY(due->precheck.has_passed, co_await sharded->run(read));
  co_return Result<void>();
}

Task<Result<bool>> NetworkConnection::read_and_precheck(runtime::Stream& stream, const SharedBytes& frame, RequestKey id,
                                                        ResponsePrecheck precheck) const {
  WEIR_CO_CHECK(co_await read_exactly(stream, frame.mutable_view()));
  if (precheck.passes == nullptr) co_return false;
  int32_t correlation = 0;
  const auto body_at = protocol::read_response_head(frame, protocol::api_info(*id.key), id.version, correlation);
  co_return body_at.has_value() && precheck.passes(frame.slice(*body_at, frame.size() - *body_at), id.version);
}

Task<Result<void>> NetworkConnection::read_exactly(runtime::Stream& stream, MutableBytes into) const {
  while (!into.empty()) {
    const Result<size_t> count = co_await stream.read_some(into, into.size());
    if (!count) co_return fail(connection_error(count.error(), to_));
    if (*count == 0) co_return fail(ErrorCode::kConnectionClosed, fmt::format("{} closed the connection", to_.text()));
    into = into.subspan(*count);
  }
  co_return Result<void>();
}

Result<void> NetworkConnection::dispatch_response(const SharedBytes& frame) {
  if (waiting_.empty())
    return fail(ErrorCode::kMalformedFrame, fmt::format("{} sent a response without a pending request", to_.text()));
  const std::shared_ptr<Exchange> due = std::move(waiting_.front());
  waiting_.pop_front();
  int32_t correlation = 0;
  auto body_at = protocol::read_response_head(frame, protocol::api_info(*due->id.key), due->id.version, correlation);
  if (body_at && correlation != due->id.correlation) {
    body_at = fail(ErrorCode::kMalformedFrame, fmt::format("{} sent a response with correlation ID {}; expected {}", to_.text(),
                                                           correlation, due->id.correlation));
  }
  if (!body_at) {
    due->finish(fail(body_at.error()));
    return fail(body_at.error());
  }
  due->finish(frame.slice(*body_at, frame.size() - *body_at));
  return {};
}

void NetworkConnection::close() {
  close_because(Error(ErrorCode::kConnectionClosed, fmt::format("the connection to {} was closed", to_.text())));
}

void NetworkConnection::close_because(Error why) {
  if (!open_) return;
  open_ = false;
  if (stream_ != nullptr) stream_->close();
  for (auto* queue : {&waiting_, &unsent_login_, &unsent_}) {
    for (const auto& exchange : *queue) {
      if (!exchange->outcome) exchange->finish(fail(why));
    }
    queue->clear();
  }
  writer_.notify_all();
}

}  // namespace weir::rpc
