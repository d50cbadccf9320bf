// The interface of HTTP request handlers.
#pragma once

#include <cstddef>

#include "weir/http/message.h"
#include "weir/http/parser.h"

namespace weir::http {

inline constexpr size_t kBodyBytesMax = 8 << 20;  // hard limit for a body that is not streamed

// Called concurrently from several connections on one shard. HEAD is handled like GET, and the server omits the body. The server
// does not time out a running handler, so a handler must bound its own waits.
class Handler : public BodyRules {
 public:
  virtual ~Handler() = default;
  virtual runtime::Task<Response> handle(Request request) = 0;
  // Called before the body is read. A body above the limit gets 413.
  BodyRule body_rule(const Request& head) const override { return {}; }
};

}  // namespace weir::http
