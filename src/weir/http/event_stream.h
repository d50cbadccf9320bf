// Server-sent events (EventSource in the HTML standard): a response that continues for as long as the browser is connected.
#pragma once

#include <memory>
#include <string>

#include "weir/http/message.h"
#include "weir/runtime/executor.h"

namespace weir::http {

struct Event {
  std::string id;    // sent back as Last-Event-ID on reconnection; empty: unchanged
  std::string name;  // empty: "message"
  std::string data;
};

// The wire format of an event.
std::string text_of(const Event& event);

// Produces the events of one connection.
class EventFeed {
 public:
  virtual ~EventFeed() = default;
  // Waits for the next event. Called after the previous one has been written. Errors: kDeadlineExceeded causes a heartbeat. Any
  // other error ends the stream, and the browser reconnects after one second.
  virtual runtime::Task<Result<Event>> next(Deadline deadline, runtime::StopToken disconnected) = 0;
};

// `executor` is the server's and outlives the response.
Response event_stream(runtime::Executor& executor, std::unique_ptr<EventFeed> feed);

}  // namespace weir::http
