// Forwards a cancellation from the session shard to a statement that runs on the engine shard.
//
// Owner: the coroutine that waits for the statement.
//
// Shard: runs on the session shard.
#pragma once

#include "weir/engine/request.h"
#include "weir/runtime/shard.h"

namespace weir::node {

class CancelLink final : private runtime::StopCallback {
 public:
  // Cancels `request` when `stop` is requested, for as long as the link exists.
  CancelLink(runtime::Shard& engine_shard, engine::RequestPtr request, const runtime::StopToken& stop);

  void cancel();

 private:
  void on_stop() override { cancel(); }

  runtime::Shard& engine_shard_;
  engine::RequestPtr request_;
};

}  // namespace weir::node
