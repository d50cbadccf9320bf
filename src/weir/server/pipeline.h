// From a request frame to its answer: read the header, find the handler in the table (handler_table.h), run its row, count.
//
// The one place that knows which versions are served. What cannot be understood closes the connection without an answer, as
// Kafka does, except ApiVersions, which is answered in its version 0.
#pragma once

#include "weir/base/error.h"
#include "weir/runtime/task.h"
#include "weir/server/request.h"

namespace weir::server {

using runtime::Task;

struct Services;

// Reads the header. Errors: kMalformedFrame, kUnsupportedVersion (an API or version not served on this listener): close.
// `session` outlives the request; where its clients log in, `now` says whether that still counts.
// `decoded` is the same frame, if the connection's shard has decoded it.
Result<Request> read_request(SharedBytes frame, Session& session, MonoTime now = {}, std::shared_ptr<DecodedRequest> decoded = {});

// Null for a client that has yet to log in, and for a user that may act as a node, as every user may without an authorizer.
std::shared_ptr<UserPace> pace_of(Services& services, Session& session);

// Runs the handler. Errors: kMalformedFrame (the body cannot be read), and those of encoding the answer: close.
// `request` must outlive the await.
Task<Result<Answer>> answer_request(Services& services, const Request& request);

}  // namespace weir::server
