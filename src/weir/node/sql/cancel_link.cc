#include "weir/node/sql/cancel_link.h"

#include <utility>

namespace weir::node {
namespace {

// Owns itself: nothing waits for a reply.
class CancelMessage final : public runtime::ShardMessage {
 public:
  explicit CancelMessage(engine::RequestPtr request) : request_(std::move(request)) {}
  void deliver() noexcept override {
    request_->stop.request_stop();
    delete this;
  }
  void discard() noexcept override { delete this; }

 private:
  engine::RequestPtr request_;
};

}  // namespace

CancelLink::CancelLink(runtime::Shard& engine_shard, engine::RequestPtr request, const runtime::StopToken& stop)
    : engine_shard_(engine_shard), request_(std::move(request)) {
  if (stop.stop_requested())
    cancel();
  else
    attach(stop);
}

void CancelLink::cancel() {
  request_->is_cancelled.store(true, std::memory_order_relaxed);
  engine_shard_.post(*new CancelMessage(request_));
}

}  // namespace weir::node
