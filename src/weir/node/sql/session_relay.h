// Relays an authenticated PostgreSQL session. The broker copies bytes between the client and the SQL process through fixed
// buffers. Only message headers are read, to know where an error can be inserted.
#pragma once

#include "weir/pgwire/connection.h"
#include "weir/pgwire/session_start.h"

namespace weir::node {

class SqlSupervisor;

// Returns when either side closes the session. If the SQL process exits during the session, the client gets FATAL 57P02, or 57P01
// if the node is stopping. If the process is unavailable at the start, the client gets 57P03.
runtime::Task<void> relay_session(runtime::Executor* executor, SqlSupervisor* supervisor, pgwire::Connection* client,
                                  pgwire::SessionStart start);

// Tracks the message boundaries in one direction of a session. Performs no I/O.
class MessageBoundaries {
 public:
  void feed(ByteView bytes);
  // Returns true if the bytes so far are complete messages.
  bool is_at_boundary() const { return header_bytes_ == 0 && body_left_ == 0; }
  // The type of the most recently started message, or 0 before the first.
  char last_type() const { return last_type_; }

 private:
  static constexpr size_t kHeaderBytes = 5;  // the type, and a length that includes itself

  char last_type_ = 0;
  size_t header_bytes_ = 0;  // bytes seen of an incomplete header
  uint32_t length_ = 0;
  size_t body_left_ = 0;
};

}  // namespace weir::node
