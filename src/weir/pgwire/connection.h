// Message framing for one client connection: reads complete messages and sends buffered responses.
//
// Owner: the task that accepted the stream. Startup uses it first, then Session.
//
// Invariants: after watch() is called, only the task that it returns reads from the stream.
#pragma once

#include <memory>

#include "weir/pgwire/messages.h"
#include "weir/pgwire/session_memory.h"
#include "weir/runtime/event.h"
#include "weir/runtime/network.h"

namespace weir::pgwire {

struct Message {
  char type = 0;  // 0: a startup message, which has no type
  Bytes fields;
  FairMemory::Reservation memory = {};
  Result<void> admitted = {};  // an error if there was no memory for the fields, which were then discarded
};

class Connection {
 public:
  // `unread` holds bytes that were already read from `stream`.
  Connection(runtime::Executor& executor, std::unique_ptr<runtime::Stream> stream, Bytes unread = {});

  runtime::Stream& stream() { return *stream_; }
  // For TLS: `wrap` gets the stream and returns the one to use from now on. No read or write may be pending.
  void wrap_stream(auto wrap) { stream_ = wrap(std::move(stream_)); }
  // From now on, input counts against the limit of this reservation's user.
  void limit_memory(FairMemory::Reservation memory) { read_ahead_memory_ = std::move(memory); }
  FairMemory::Reservation new_reservation() const { return read_ahead_memory_.sibling(); }
  // Bytes received but not yet returned by read().
  ByteView unread() const { return ByteView(in_).subspan(read_offset_); }

  // Errors: kMalformedFrame (the length is invalid or exceeds `bytes_max`), kConnectionClosed. After watch(), also
  // kDeadlineExceeded and kCancelled.
  Task<Result<Message>> read(bool has_type, size_t bytes_max, Deadline deadline = Deadline::never(),
                             runtime::StopToken stop = {});
  // Reads ahead until the input ends, so that a disconnect is noticed while a statement runs. Returns true if the client shut
  // down its side, false if the connection was reset or closed.
  Task<bool> watch() {
    is_watched_ = true;  // before the task starts
    return read_ahead();
  }

  MessageWriter& out() { return out_; }
  // Sends the messages buffered in out(). If `is_last` is false, sends them only once enough bytes have accumulated.
  Task<Result<void>> send(bool is_last = true);
  // Whether send(false) would send.
  bool has_full_buffer() const;
  // Whether the last send failed.
  bool has_send_failed() const { return has_send_failed_; }

  void close();
  // Returns a token that is stopped when close() is called.
  runtime::StopToken closing() const { return closing_.token(); }

 private:
  Task<bool> read_ahead();
  bool reserve_read_ahead();
  // Sends a message without effect. The end of the input cannot be seen behind unread bytes, but a client that has left responds
  // with a reset, which fails a later probe.
  Task<Result<void>> probe();
  // Drops the next `bytes` of the input, including those that have yet to arrive.
  void consume(size_t bytes);
  // Waits until unread() has at least `bytes`.
  Task<Result<void>> fill(size_t bytes, Deadline deadline, runtime::StopToken stop);
  // Returns false at the end of the input.
  Task<Result<bool>> receive();

  runtime::Executor& executor_;
  std::unique_ptr<runtime::Stream> stream_;
  runtime::StopSource closing_;
  Bytes chunk_;  // buffer for the pending read
  Bytes in_;
  size_t read_offset_ = 0;   // bytes of in_ already consumed
  size_t bytes_needed_ = 0;  // bytes that fill() is waiting for
  size_t bytes_to_skip_ = 0;
  FairMemory::Reservation read_ahead_memory_;
  bool is_watched_ = false;
  bool is_at_eof_ = false;       // watch() reached the end of the input
  runtime::WaitQueue received_;  // fill() waits here
  runtime::WaitQueue consumed_;  // watch() waits here
  MessageWriter out_;
  bool has_send_failed_ = false;
  bool is_writing_ = false;    // a stream allows one write at a time
  runtime::WaitQueue probed_;  // send() waits here
};

}  // namespace weir::pgwire
