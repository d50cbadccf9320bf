#include "weir/mqtt/connection.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/core.h>

#include "weir/mqtt/publisher.h"
#include "weir/runtime/close_timer.h"

namespace weir::mqtt {

Connection::Connection(Server& server, std::unique_ptr<runtime::Stream> stream)
    : server_(server), executor_(server.environment_.executor), stream_(std::move(stream)) {}

std::string Connection::describe() const {
  if (!session_) return stream_->peer().text();
  const std::string user = login_.caller.is_owner ? "" : fmt::format("user {}, ", login_.caller.principal.name);
  return fmt::format("client \"{}\" ({}{})", connect_.client_id, user, stream_->peer().text());
}

void Connection::notify() {
  if (session_->end_status()) ending_.request_stop();
  changed_.notify_all();
}

void Connection::end(Status status) {
  if (has_ended()) return;
  if (session_) {
    session_->end(std::move(status));
    notify();
    return;
  }
  if (!status.ok() && status.reason != Reason::kServerShuttingDown) server_.reporter_.report_connection_error(describe(), status);
  ending_.request_stop();
  close();
}

void Connection::shut_down() {
  end({Reason::kServerShuttingDown, "the node is shutting down"});
  will_delay_.request_stop();
}

void Connection::on_fire() {
  end({Reason::kKeepAliveTimeout,
       session_ ? "timed out waiting for a packet" : "the client did not connect within weir.mqtt.connect.timeout.ms"});
}

Task<bool> Connection::connect() {
  executor_.arm(*this, executor_.now() + server_.limits_.connect_timeout);
  FixedHeader header;
  const std::optional<ByteView> body = co_await read_packet(&header);
  if (!body) co_return false;
  Connack connack{.status = decode_connect(*body, connect_)};
  if (connack.status.ok()) connack.status = co_await authenticate();
  const bool needs_client_id = connect_.client_id.empty();
  if (needs_client_id) connect_.client_id = fmt::format("weir-{:016x}", server_.environment_.random.word());
  if (connack.status.ok()) connack.status = co_await take_over();
  if (has_ended()) co_return false;
  if (!connack.status.ok()) {
    Bytes output;
    encode_connack(connect_.dialect, connack, output);
    const ByteView part(output);
    if (!part.empty()) (void)co_await stream_->write_all({&part, 1});
    end(std::move(connack.status));
    co_return false;
  }
  disarm();
  std::optional<PacketIds> saved = server_.sessions_.take(key_, executor_.now());
  if (connect_.is_clean_start) saved.reset();
  connack.is_session_present = saved.has_value();
  if (needs_client_id) connack.assigned_client_id = connect_.client_id;
  connack.packet_bytes_max = static_cast<uint32_t>(server_.limits_.packet_bytes_max);
  session_.emplace(connect_, connack, std::move(saved).value_or(PacketIds()));
  publisher_ = server_.publisher_for(login_.caller);
  co_return true;
}

Task<Status> Connection::authenticate() {
  Result<Login> login = co_await server_.backend_.log_in(stream_.get(), connect_.user, std::move(connect_.password));
  if (login) {
    login_ = std::move(*login);
    co_return Status();
  }
  Status status{Reason::kServerBusy, login.error().message()};
  if (login.error().code() == ErrorCode::kSaslAuthenticationFailed) status.reason = Reason::kBadUserNameOrPassword;
  if (login.error().code() == ErrorCode::kPermissionDenied) status.reason = Reason::kNotAuthorized;
  co_return status;
}

// Registers the client, unless this fails or the connection ends. The key includes the user, so that a client cannot take over
// another user's session.
Task<Status> Connection::take_over() {
  key_ = login_.caller.principal.text() + '\0' + connect_.client_id;
  auto& clients = server_.clients_;
  const MonoTime grace_end = executor_.now() + kTakeoverGrace;
  for (auto found = clients.find(key_); found != clients.end() && !has_ended(); found = clients.find(key_)) {
    Connection& previous = *found->second;
    previous.is_resumed_ = !connect_.is_clean_start;
    previous.will_delay_.request_stop();
    // A client that publishes, disconnects and connects again may be ahead of its previous connection.
    if (previous.is_waiting_for_input_ || executor_.now() >= grace_end)
      previous.end({Reason::kSessionTakenOver, "another connection has the same client ID"});
    (void)co_await runtime::sleep_until(executor_, executor_.now() + kTakeoverPoll, ending_.token());
  }
  if (clients.size() >= server_.limits_.connections_max) {
    co_return Status{Reason::kQuotaExceeded,
                     fmt::format("{} clients are connected; increase weir.mqtt.max.connections", clients.size())};
  }
  if (!has_ended()) clients.emplace(key_, this);
  co_return Status();
}

Task<void> Connection::serve() {
  runtime::TaskGroup tasks(executor_);
  tasks.spawn(&Connection::await_deliveries, this);
  tasks.spawn(&Connection::write_responses, this);
  co_await read_messages();
  consumed_bytes_ = input_.size();
  release_input();
  (void)co_await tasks.join();

  const Status& status = *session_->end_status();
  if (!status.ok() && status.reason != Reason::kServerShuttingDown) server_.reporter_.report_connection_error(describe(), status);
  if (const uint32_t expiry = session_->expiry_seconds(); expiry > 0)
    server_.sessions_.save(key_, session_->take_unreleased(), executor_.now() + std::chrono::seconds(expiry));
  // A shutdown of the node says nothing about the client.
  if (connect_.will && session_->keeps_will() && status.reason != Reason::kServerShuttingDown) co_await store_will();
  server_.clients_.erase(key_);
}

Status Connection::check_header(const FixedHeader& header) const {
  const size_t bytes_max = session_ ? server_.limits_.packet_bytes_max : kConnectBytesMax;
  if (header.packet_bytes <= bytes_max) return {};
  return {Reason::kPacketTooLarge, fmt::format("a packet of {} bytes exceeds the limit of {} bytes{}", header.packet_bytes,
                                               bytes_max, session_ ? " (weir.mqtt.max.packet.bytes)" : " for CONNECT")};
}

Task<std::optional<ByteView>> Connection::read_packet(FixedHeader* header) {
  MonoTime deadline = kFarFuture;
  while (!has_ended()) {
    const ByteView input = ByteView(input_).subspan(consumed_bytes_);
    Status status = decode_fixed_header(input, *header);
    if (!session_ && !input.empty() && header->type != PacketType::kConnect)
      status = {Reason::kProtocolError, "the first packet is not an MQTT CONNECT; check the client's port and TLS setting"};
    if (status.ok()) status = check_header(*header);
    if (!status.ok()) {
      if (session_ && header->type == PacketType::kPublish) server_.reporter_.report_message(describe(), "", status);
      end(std::move(status));
      break;
    }
    if (header->packet_bytes > 0 && input.size() >= header->packet_bytes) {
      consumed_bytes_ += header->packet_bytes;
      co_return input.subspan(header->header_bytes, header->packet_bytes - header->header_bytes);
    }
    if (held_bytes() == 0) release_input();
    if (session_ && header->packet_bytes > kReadBytes) {
      const bool has_memory = co_await reserve_input(header->packet_bytes, &deadline);
      if (!has_memory) break;
    }
    const bool has_read = co_await read_more(deadline);
    if (!has_read) end({});
  }
  co_return std::nullopt;
}

// Takes shared memory for the next read of a large packet. Returns false if the connection has ended.
Task<bool> Connection::reserve_input(size_t packet_bytes, MonoTime* deadline) {
  if (*deadline == kFarFuture) *deadline = executor_.now() + kLargePacketTimeout;
  if (input_.size() < std::max(kReadBytes, held_bytes())) co_return true;
  const auto wanted = static_cast<int64_t>(std::min(2 * input_.size(), packet_bytes));
  if (server_.arrived_bytes_.try_acquire(wanted - arrived_bytes_)) {
    arrived_bytes_ = wanted;
  } else {
    const auto bytes = static_cast<int64_t>(packet_bytes);
    ++server_.waiting_for_memory_;
    const Result<void> reserved = co_await server_.reserved_bytes_.acquire(executor_, bytes, Deadline::never(), ending_.token());
    --server_.waiting_for_memory_;
    if (!reserved) co_return false;
    reserved_bytes_ = bytes;
    server_.arrived_bytes_.release(std::exchange(arrived_bytes_, 0));
    *deadline = executor_.now() + kLargePacketTimeout;
  }
  input_.reserve(held_bytes() + kReadBytes);
  co_return true;
}

// Checks are counted instead of time, so that a client is not blamed for a pause of the node.
bool Connection::check_stalled() {
  if (held_bytes() == 0 || !is_waiting_for_input_) return false;
  if (input_.size() < checked_bytes_ + kReadBytes) return ++checks_without_progress_ >= kStalledChecks;
  checked_bytes_ = input_.size();
  checks_without_progress_ = 0;
  return false;
}

// Frees the packets that were handled, so that an idle connection has no buffer.
void Connection::release_input() {
  if (consumed_bytes_ > 0)
    input_ = Bytes(input_.begin() + static_cast<ptrdiff_t>(std::exchange(consumed_bytes_, 0)), input_.end());
  server_.arrived_bytes_.release(std::exchange(arrived_bytes_, 0));
  server_.reserved_bytes_.release(std::exchange(reserved_bytes_, 0));
  checked_bytes_ = 0;
  checks_without_progress_ = 0;
}

// The keep-alive timer runs only here, so a client is not blamed for the time during which the server does not read.
Task<bool> Connection::read_more(MonoTime deadline) {
  co_await runtime::yield(executor_);  // a fast client must not delay the broker's other work
  if (session_) {
    const Duration keep_alive = connect_.keep_alive_seconds * 1500ms;
    if (keep_alive > 0s) deadline = std::min(deadline, executor_.now() + keep_alive);
    if (deadline != kFarFuture) executor_.arm(*this, deadline);
  }
  is_waiting_for_input_ = true;
  const Result<void> readable = co_await stream_->readable();
  Result<size_t> count = 0;
  if (readable) {
    const size_t size = input_.size();
    input_.resize(size + kReadBytes);
    count = co_await stream_->read_some(MutableBytes(input_).subspan(size));
    input_.resize(size + count.value_or(0));
  }
  is_waiting_for_input_ = false;
  if (session_) disarm();
  co_return count.value_or(0) > 0;
}

Task<void> Connection::read_messages() {
  while (!has_ended()) {
    if (session_->pending_count() >= kReceiveMax || in_flight_bytes_ >= kPendingBytesMax ||
        session_->output_bytes() >= kOutputBytesMax) {
      (void)co_await changed_.wait(executor_);
      continue;
    }
    FixedHeader header;
    const std::optional<ByteView> body = co_await read_packet(&header);
    if (!body) break;
    const std::optional<Message> message = session_->receive(header, *body);
    notify();
    if (header.type == PacketType::kPublish && has_ended())
      server_.reporter_.report_message(describe(), "", *session_->end_status());
    if (message) co_await send(&*message, header.packet_bytes + message->topic.size());
    if (held_bytes() > 0) release_input();  // before any wait that depends on this client
    if (!message) continue;
    notify();
    const Duration throttle = publisher_->access().charge(header.packet_bytes);
    if (throttle > 0s) (void)co_await runtime::sleep_until(executor_, executor_.now() + throttle, ending_.token());
  }
}

Task<void> Connection::send(const Message* message, size_t bytes) {
  if (is_system_message(*message)) {
    server_.reporter_.report_system_message();
    session_->complete_newest({});
    co_return;
  }
  const auto permits = static_cast<int64_t>(bytes);
  Result<void> reserved;
  if (!server_.pending_bytes_.try_acquire(permits))
    reserved = co_await server_.pending_bytes_.acquire(executor_, permits, Deadline::never(), ending_.token());
  Result<client::Delivery> delivery = fail(ErrorCode::kCancelled);
  if (reserved) delivery = co_await publisher_->send(message, server_.aborting_.token());
  if (delivery) {
    in_flight_.push_back({std::move(*delivery), message->topic, bytes});
    in_flight_bytes_ += bytes;
    co_return;
  }
  if (reserved) server_.pending_bytes_.release(permits);
  Status outcome = status_of(delivery.error());
  server_.reporter_.report_message(describe(), message->topic, outcome);
  session_->complete_newest(std::move(outcome));
}

Task<void> Connection::await_deliveries(Connection* self) {
  Server& server = self->server_;
  while (!self->has_ended() || self->session_->pending_count() > 0) {
    if (self->in_flight_.empty()) {
      (void)co_await self->changed_.wait(self->executor_);
      continue;
    }
    InFlight oldest = std::move(self->in_flight_.front());
    self->in_flight_.pop_front();
    // Bounded by the producer's delivery timeout.
    const Result<client::Stored> stored =
        co_await oldest.delivery.wait(self->executor_, {Deadline::never(), server.aborting_.token()});
    self->in_flight_bytes_ -= oldest.bytes;
    server.pending_bytes_.release(static_cast<int64_t>(oldest.bytes));
    Status outcome = stored ? Status() : status_of(stored.error());
    if (stored) server.backend_.on_stored(server.mapping_.target_of(oldest.topic).topic);
    server.reporter_.report_message(stored ? "" : self->describe(), oldest.topic, outcome);
    self->session_->complete_oldest(std::move(outcome));
    self->notify();
  }
}

// After a failed write, the reader still handles the packets that have arrived: they may include a DISCONNECT.
Task<void> Connection::write_responses(Connection* self) {
  Session& session = *self->session_;
  runtime::CloseTimer timer(*self->stream_);
  for (bool is_writable = true; !self->has_ended() || session.pending_count() > 0 || session.output_bytes() > 0;) {
    if (session.output_bytes() == 0) {
      (void)co_await self->changed_.wait(self->executor_);
      continue;
    }
    const Bytes output = session.take_output();
    self->notify();
    if (!is_writable) continue;
    const ByteView part(output);
    self->executor_.arm(timer, self->executor_.now() + kWriteTimeout);
    const Result<void> written = co_await self->stream_->write_all({&part, 1});
    timer.disarm();
    is_writable = written.has_value();
  }
  self->close();
}

Task<void> Connection::store_will() {
  const std::chrono::seconds delay(std::min(connect_.will_delay_seconds, session_->expiry_seconds()));
  if (delay > 0s) {
    (void)co_await runtime::sleep_until(executor_, executor_.now() + delay, will_delay_.token());
    if (is_resumed_) co_return;
  }
  const Message& will = *connect_.will;
  if (is_system_message(will)) {
    server_.reporter_.report_system_message();
    co_return;
  }
  const runtime::StopToken stop = server_.aborting_.token();
  Result<client::Delivery> delivery = fail(ErrorCode::kTopicAuthorizationFailed);
  if (server_.backend_.is_valid(login_)) delivery = co_await publisher_->send(&will, stop);
  Result<client::Stored> stored;
  if (delivery) {
    stored = co_await delivery->wait(executor_, {Deadline::never(), stop});
  } else {
    stored = fail(delivery.error());
  }
  if (stored) server_.backend_.on_stored(server_.mapping_.target_of(will.topic).topic);
  server_.reporter_.report_message(describe(), will.topic, stored ? Status() : status_of(stored.error()));
}

}  // namespace weir::mqtt
