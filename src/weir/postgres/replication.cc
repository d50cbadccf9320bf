#include "weir/postgres/replication.h"

#include <charconv>

#include <fmt/core.h>

#include "weir/postgres/wire.h"

namespace weir::postgres {
namespace {

constexpr Duration kStatusGapMin = 100ms;

Bytes status_update(Lsn confirmed, TimestampMs now, bool requests_reply) {
  Writer out;
  const size_t start = begin_message(out, 'd');
  out.i8('r');
  for (int i = 0; i < 3; ++i) out.integer(confirmed);  // written, flushed and applied
  out.i64((now - kEpoch2000Ms) * 1000);
  out.i8(requests_reply ? 1 : 0);
  end_message(out, start);
  return std::move(out).take();
}

}  // namespace

std::optional<Lsn> parse_lsn(std::string_view text) {
  const char* const end = text.data() + text.size();
  uint32_t high = 0;
  uint32_t low = 0;
  const auto first = std::from_chars(text.data(), end, high, 16);
  if (first.ec != std::errc() || first.ptr == end || *first.ptr != '/') return std::nullopt;
  const auto second = std::from_chars(first.ptr + 1, end, low, 16);
  if (second.ec != std::errc() || second.ptr != end) return std::nullopt;
  return (Lsn{high} << 32) | low;
}

std::string lsn_text(Lsn lsn) { return fmt::format("{:X}/{:X}", lsn >> 32, lsn & UINT32_MAX); }

ReplicationStream::ReplicationStream(runtime::Environment& environment, std::unique_ptr<Connection> connection,
                                     Duration status_interval)
    : environment_(environment),
      connection_(std::move(connection)),
      status_interval_(status_interval),
      tasks_(environment.executor) {
  tasks_.spawn(&receive_on_demand, this);
  tasks_.spawn(&send_status_updates, this);
}

Result<std::optional<WalMessage>> ReplicationStream::take() {
  for (;;) {
    WEIR_TRY(const std::optional<Connection::Message> message, connection_->take_message());
    if (!message && failure_) return fail(*failure_);
    if (!message) return std::nullopt;
    switch (message->type) {
      case 'd': break;
      case 'N':
      case 'S': continue;
      case 'E': return fail(to_error(parse_server_message(message->fields)));
      case 'c':
      case 'C': return fail(ErrorCode::kConnectionClosed, connection_->server().text() + " is shutting down");
      default: return protocol_violation();
    }
    Reader reader(message->fields);
    const auto kind = static_cast<char>(reader.i8());
    const Lsn lsn = reader.integer<uint64_t>();
    reader.skip(kind == 'w' ? 16 : 8);  // the end of the WAL, and the server's clock
    if (kind == 'k' && reader.i8() != 0) is_status_due_.set();
    if (reader.failed() || (kind != 'w' && kind != 'k')) return protocol_violation();
    return WalMessage{.is_keepalive = kind == 'k', .lsn = lsn, .data = reader.rest()};
  }
}

Task<void> ReplicationStream::wait(Deadline deadline) {
  if (failure_) co_return;
  has_received_.reset();
  is_data_wanted_.set();
  (void)co_await has_received_.wait(environment_.executor, deadline);
}

void ReplicationStream::confirm(Lsn lsn) {
  if (lsn <= confirmed_) return;
  confirmed_ = lsn;
  is_status_due_.set();
}

void ReplicationStream::record_failure(const Error& error) {
  if (!failure_) failure_ = error;
  has_received_.set();
}

Task<void> ReplicationStream::close() {
  closing_.request_stop();
  connection_->close();
  (void)co_await tasks_.join();
}

// A read cannot be abandoned without closing the connection, so it runs in a task of its own.
Task<void> ReplicationStream::receive_on_demand(ReplicationStream* self) {
  for (;;) {
    const Result<void> wanted =
        co_await self->is_data_wanted_.wait(self->environment_.executor, Deadline::never(), self->closing_.token());
    if (!wanted) co_return;
    const Result<void> received = co_await self->connection_->receive();
    if (!received) co_return self->record_failure(received.error());
    self->is_data_wanted_.reset();
    self->has_received_.set();
  }
}

Task<void> ReplicationStream::send_status_updates(ReplicationStream* self) {
  runtime::Executor& executor = self->environment_.executor;
  MonoTime periodic = executor.now() + self->status_interval_;
  while (!self->closing_.stop_requested()) {
    (void)co_await self->is_status_due_.wait(executor, Deadline::at(periodic), self->closing_.token());
    self->is_status_due_.reset();
    const bool is_periodic = executor.now() >= periodic;
    if (is_periodic) periodic = executor.now() + self->status_interval_;
    const Result<void> sent =
        co_await self->connection_->send(status_update(self->confirmed_, self->environment_.clock.wall_ms(), is_periodic));
    if (!sent) co_return self->record_failure(sent.error());
    (void)co_await runtime::sleep_until(executor, executor.now() + kStatusGapMin, self->closing_.token());
  }
}

}  // namespace weir::postgres
