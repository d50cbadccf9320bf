// A consumer group (KIP-848) in its partition of __consumer_offsets.
#pragma once

#include "weir/coordinator/group/consumer/group_context.h"
#include "weir/coordinator/group/consumer/machine.h"
#include "weir/coordinator/group/modern/modern_group.h"

namespace weir::coordinator::consumer {

class ConsumerGroup final : public modern::GroupOf<modern::Kind::kConsumer, State, VolatileState, Record, apply> {
 public:
  // `group_context` must outlive the group.
  ConsumerGroup(std::string id, const GroupContext& group_context) : GroupOf(std::move(id)), group_context_(group_context) {}

  std::string_view state() const override { return state_of(state_); }
  bool is_subscribed_to(std::string_view topic) const override;
  bool is_deleted() const override;
  group::Cause cause() const override { return volatile_state_.cause; }
  void on_loaded(group::Now now) override;
  modern::Rows tick(group::Now now) override;
  modern::Rows tombstones() const override;

  // The assignor that most members request, or the default.
  std::string_view assignor() const;
  HeartbeatContext heartbeat_context(group::Now now) const { return group_context_.heartbeat_context(state_.id, now); }

 private:
  const GroupContext& group_context_;
};

}  // namespace weir::coordinator::consumer
