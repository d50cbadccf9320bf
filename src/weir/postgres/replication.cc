#include "weir/postgres/replication.h"

#include <fmt/core.h>

#include "weir/base/split.h"
#include "weir/base/text.h"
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
  const auto high = parse_integer<uint32_t>(take_part(text, '/'), {.base = 16});
  const auto low = parse_integer<uint32_t>(text, {.base = 16});
  if (!high || !low) return std::nullopt;
  return (Lsn{*high} << 32) | *low;
}

std::string lsn_text(Lsn lsn) { return fmt::format("{:X}/{:X}", lsn >> 32, lsn & UINT32_MAX); }

ReplicationStream::ReplicationStream(runtime::Environment& environment, std::unique_ptr<Connection> connection,
                                     Duration status_interval)
    : environment_(environment),
      connection_(std::move(connection)),
      receiver_(environment.executor, connection_->link()),
      status_interval_(status_interval),
      tasks_(environment.executor) {
  tasks_.spawn(&send_status_updates, this);
}

Result<std::optional<WalMessage>> ReplicationStream::take() {
  for (;;) {
    WEIR_TRY(const std::optional<Connection::Message> message, connection_->take_message());
    if (!message && receiver_.failure()) return fail(*receiver_.failure());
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

void ReplicationStream::confirm(Lsn lsn) {
  if (lsn <= confirmed_) return;
  confirmed_ = lsn;
  is_status_due_.set();
}

Task<void> ReplicationStream::close() {
  closing_.request_stop();
  co_await receiver_.close();
  (void)co_await tasks_.join();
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
    if (!sent) co_return self->receiver_.record_failure(sent.error());
    (void)co_await runtime::sleep_until(executor, executor.now() + kStatusGapMin, self->closing_.token());
  }
}

}  // namespace weir::postgres
