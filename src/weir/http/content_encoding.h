// Decodes request bodies with Content-Encoding: gzip, so that handlers see only plain bodies.
//
// Invariants:
// - The limit of the route (BodyRule::bytes_max) applies to the decompressed body too.
// - A streamed body is decompressed only as the handler reads it, in pieces of at most kDecodedPieceBytesMax.
//
// Errors: 415 with Accept-Encoding for any other encoding; 400 for invalid gzip data; 413 above the limit.
#pragma once

#include <cstddef>

#include "weir/http/handler.h"
#include "weir/runtime/executor.h"
#include "weir/runtime/shard_pool.h"

namespace weir::http {

inline constexpr size_t kDecodedPieceBytesMax = 64 << 10;

// Passes the request to `handler`, with its body decoded and without Content-Encoding. The `shards` decompress large bodies.
runtime::Task<Response> handle_decoded(runtime::Executor* executor, Handler* handler, Request request,
                                       runtime::ShardPool* shards = nullptr);

}  // namespace weir::http
