// The client side of streaming replication: receives WAL data and keepalives, and reports the position that the server may
// discard.
//
// Owner: the caller, which awaits close() before it destroys the stream.
//
// Format: "Streaming Replication Protocol" in the PostgreSQL documentation.
//
// Invariants: a task sends status updates even while the caller reads nothing, so the server does not time out. Each periodic
// update requests a reply, so the connection's timeout detects a dead server.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "weir/postgres/connection.h"
#include "weir/runtime/event.h"
#include "weir/runtime/task_group.h"

namespace weir::postgres {

// A position in the WAL.
using Lsn = uint64_t;
std::optional<Lsn> parse_lsn(std::string_view text);
std::string lsn_text(Lsn lsn);  // "16/B374D848"

// The protocol's times are microseconds since 2000-01-01.
inline constexpr int64_t kEpoch2000Ms = 946'684'800'000;

struct WalMessage {
  bool is_keepalive = false;
  Lsn lsn = 0;    // of the data; for a keepalive, the position up to which everything has been sent
  ByteView data;  // valid until wait() is called
};

class ReplicationStream {
 public:
  // `connection` has completed begin_copy_both().
  ReplicationStream(runtime::Environment& environment, std::unique_ptr<Connection> connection, Duration status_interval);

  // Returns the next message that has been received, if any. Errors: those of the connection and the server.
  Result<std::optional<WalMessage>> take();
  // Waits until more bytes have arrived, the connection has failed, or `deadline`. Call it after take() has returned nullopt.
  Task<void> wait(Deadline deadline) { return receiver_.wait(deadline); }
  // Everything before `lsn` is stored durably.
  void confirm(Lsn lsn);
  Task<void> close();

 private:
  static Task<void> send_status_updates(ReplicationStream* self);

  runtime::Environment& environment_;
  std::unique_ptr<Connection> connection_;
  database::LinkReceiver receiver_;
  Duration status_interval_;
  Lsn confirmed_ = 0;
  runtime::Event is_status_due_;
  runtime::StopSource closing_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::postgres
