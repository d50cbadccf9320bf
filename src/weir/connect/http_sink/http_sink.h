// The sink connector "http": posts rows in order and at least once, one request at a time (docs/http-sink.md).
//
// Invariants: the rows of a request and its Idempotency-Key depend only on the sealed commit, its stored splits and the options.
#pragma once

#include "weir/connect/sink/sink_factory.h"

namespace weir::connect {

Result<std::unique_ptr<SinkConnector>> make_http_sink(Context& context, const SinkRows& rows, Options& options);

}  // namespace weir::connect
