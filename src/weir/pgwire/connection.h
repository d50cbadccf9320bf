// The messages of one client's connection: reads them whole, and sends the responses that were collected.
//
// Owner    whoever accepted the stream; used by Startup, then by Session.
// Holds    once watch() is called, only its task reads from the stream
#pragma once

#include <memory>

#include "weir/pgwire/messages.h"
#include "weir/runtime/event.h"
#include "weir/runtime/network.h"

namespace weir::pgwire {

using runtime::Task;

struct Message {
  char type = 0;  // 0: a startup message, which has no type
  Bytes fields;
};

class Connection {
 public:
  // `unread`: bytes that were already taken from `stream`.
  Connection(runtime::Executor& executor, std::unique_ptr<runtime::Stream> stream, Bytes unread = {});

  runtime::Stream& stream() { return *stream_; }
  // For TLS: `wrap` gets the stream and returns the one to use from now on. No read or write may be pending.
  void wrap_stream(auto wrap) { stream_ = wrap(std::move(stream_)); }
  // Received, and not yet returned by read().
  ByteView unread() const { return ByteView(in_).subspan(read_); }

  // Errors: kMalformedFrame (longer than `bytes_max`, or no message), kConnectionClosed; kDeadlineExceeded and kCancelled, only
  // under watch().
  Task<Result<Message>> read(bool has_type, size_t bytes_max, Deadline deadline = Deadline::never(),
                             runtime::StopToken stop = {});
  // Reads ahead until the input ends, so that a disconnect is noticed while a statement runs. True: the client ended its input;
  // false: the connection was reset or closed.
  Task<bool> watch() {
    is_watched_ = true;  // before the task starts
    return read_ahead();
  }

  MessageWriter& out() { return out_; }
  // Sends out(). Unless `is_last`, only when enough has been collected.
  Task<Result<void>> send(bool is_last = true);
  // A send has failed.
  bool is_lost() const { return is_lost_; }

  void close();
  // Stops when close() is called.
  runtime::StopToken closing() const { return closing_.token(); }

 private:
  Task<bool> read_ahead();
  // Until unread() has `bytes`.
  Task<Result<void>> fill(size_t bytes, Deadline deadline, runtime::StopToken stop);
  // False: the client ended its input.
  Task<Result<bool>> receive();

  runtime::Executor& executor_;
  std::unique_ptr<runtime::Stream> stream_;
  runtime::StopSource closing_;
  Bytes chunk_;  // the target of a pending read
  Bytes in_;
  size_t read_ = 0;    // of in_
  size_t wanted_ = 0;  // by fill()
  bool is_watched_ = false;
  bool has_ended_ = false;       // the input, under watch()
  runtime::WaitQueue received_;  // fill() waits here
  runtime::WaitQueue consumed_;  // watch() waits here
  MessageWriter out_;
  bool is_lost_ = false;
};

}  // namespace weir::pgwire
