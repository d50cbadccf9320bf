#include "weir/node/sql/session_relay.h"

#include <algorithm>

#include "weir/node/sql/sql_supervisor.h"

namespace weir::node {
namespace {

constexpr size_t kRelayToClientBytes = 512 << 10;
constexpr size_t kRelayToProcessBytes = 16 << 10;
// A client that has only closed its sending side still gets the result of a short statement.
constexpr Duration kHalfCloseGrace = 250ms;

// A message's length includes itself.
size_t body_bytes_of(uint32_t length) { return length < sizeof length ? 0 : length - sizeof length; }

// One direction of a session.
struct RelayDirection {
  runtime::Stream* from;
  runtime::Stream* to;
  MessageBoundaries messages = {};

  Task<Result<void>> forward(ByteView bytes) {
    messages.feed(bytes);
    co_return co_await to->write_all({&bytes, 1});
  }

  // True if `from` ended, false if `to` did. Pages of the buffer that no large result touches are never resident.
  Task<bool> copy(runtime::Executor* executor, size_t buffer_bytes) {
    const auto buffer = std::make_unique_for_overwrite<std::byte[]>(buffer_bytes);
    for (;;) {
      const Result<size_t> count = co_await from->read_some({buffer.get(), buffer_bytes});
      if (count.value_or(0) == 0) co_return true;
      const Result<void> sent = co_await forward({buffer.get(), *count});
      if (!sent) co_return false;
      if (*count == buffer_bytes) co_await runtime::yield(*executor);
    }
  }
};

// When the client disconnects, closing the other stream cancels its statement. When the process exits, its last bytes must still
// be read.
Task<void> relay_requests(runtime::Executor* executor, pgwire::Connection* client, RelayDirection* requests,
                          bool* has_client_ended) {
  const Result<void> sent = co_await requests->forward(client->unread());
  if (sent) *has_client_ended = co_await requests->copy(executor, kRelayToProcessBytes);
  if (!*has_client_ended) co_return;
  (void)co_await runtime::sleep_until(*executor, executor->now() + kHalfCloseGrace, client->closing());
  requests->to->close();
}

Task<void> send_fatal(pgwire::Connection* client, Error error) {
  client->out().report("FATAL", error);
  (void)co_await client->send();
}

Error session_lost(bool is_node_stopping) {
  if (is_node_stopping) return {SqlState::kAdminShutdown, "terminating connection because the node is stopping"};
  const SqlDetail detail{.summary = "terminating connection because the SQL process exited",
                         .hint = "it restarts automatically: reconnect, and check whether the last statement was applied"};
  return Error(SqlState::kCrashShutdown, detail.summary + "\n" + detail.hint).with(detail);
}

Task<Result<std::unique_ptr<runtime::Stream>>> open_relayed_session(SqlSupervisor* supervisor, pgwire::SessionStart start) {
  WEIR_CO_TRY(const std::shared_ptr<SqlInstance> instance, co_await supervisor->acquire());
  WEIR_CO_TRY(std::unique_ptr<runtime::Stream> stream, co_await instance->calls().acquire());
  const Result<void> sent = co_await send_message(stream.get(), ChildRequest(OpenSession{std::move(start)}));
  if (!sent) co_return fail(sql_process_lost());
  co_return stream;
}

}  // namespace

void MessageBoundaries::feed(ByteView bytes) {
  const std::byte* at = bytes.data();
  const std::byte* const end = at + bytes.size();
  while (at != end) {
    if (body_left_ > 0) {
      const size_t skipped = std::min(body_left_, static_cast<size_t>(end - at));
      body_left_ -= skipped;
      at += skipped;
    } else if (header_bytes_ == 0 && static_cast<size_t>(end - at) >= kHeaderBytes) {
      // Local variables: a store to last_type_, a char, would force the members to be reloaded for each message.
      const size_t size = static_cast<size_t>(end - at);
      size_t last = 0;
      size_t next = 0;
      while (next + kHeaderBytes <= size) {
        last = next;
        next += kHeaderBytes + body_bytes_of(load_be<uint32_t>(at + next + 1));
      }
      last_type_ = static_cast<char>(at[last]);
      body_left_ = next - std::min(next, size);
      at += std::min(next, size);
    } else if (header_bytes_++ == 0) {
      last_type_ = static_cast<char>(*at++);
    } else {
      length_ = length_ << 8 | static_cast<uint8_t>(*at++);
      if (header_bytes_ < kHeaderBytes) continue;
      header_bytes_ = 0;
      body_left_ = body_bytes_of(length_);
    }
  }
}

Task<void> relay_session(runtime::Executor* executor, SqlSupervisor* supervisor, pgwire::Connection* client,
                         pgwire::SessionStart start) {
  const Result<std::unique_ptr<runtime::Stream>> process = co_await open_relayed_session(supervisor, std::move(start));
  if (!process) co_return co_await send_fatal(client, process.error().with(SqlState::kCannotConnectNow));
  const Result<void> sent = co_await client->send();  // the last message of the login
  if (!sent) co_return;

  const CloseOnStop closer(**process, client->closing());
  RelayDirection requests{.from = &client->stream(), .to = process->get()};
  RelayDirection responses{.from = process->get(), .to = &client->stream()};
  bool has_client_ended = false;
  runtime::TaskGroup requesting(*executor);
  requesting.spawn(&relay_requests, executor, client, &requests, &has_client_ended);
  const bool has_process_ended = co_await responses.copy(executor, kRelayToClientBytes);

  // A session ends normally after the client's Terminate or after an ErrorResponse of its own.
  const bool is_expected = has_client_ended || requests.messages.last_type() == static_cast<char>(pgwire::Request::kTerminate) ||
                           responses.messages.last_type() == 'E';
  if (has_process_ended && !is_expected && responses.messages.is_at_boundary())
    co_await send_fatal(client, session_lost(supervisor->is_stopping()));
  client->close();
  (void)co_await requesting.join();
}

}  // namespace weir::node
