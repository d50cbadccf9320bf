// A streams group (KIP-1071) in its partition of __consumer_offsets.
#pragma once

#include "weir/coordinator/group/consumer/group_context.h"
#include "weir/coordinator/group/modern/modern_group.h"
#include "weir/coordinator/group/streams/machine.h"

namespace weir::coordinator::streams {

class StreamsGroup final : public modern::GroupOf<modern::Kind::kStreams, State, VolatileState, Record, apply> {
 public:
  // `group_context` must outlive the group.
  StreamsGroup(std::string id, const consumer::GroupContext& group_context)
      : GroupOf(std::move(id)), group_context_(group_context) {}

  std::string_view state() const override { return state_of(state_); }
  bool is_subscribed_to(std::string_view topic) const override;
  bool is_deleted() const override;
  group::Cause cause() const override { return volatile_state_.cause; }
  void on_loaded(group::Now now) override;
  modern::Rows tick(group::Now now) override;
  modern::Rows tombstones() const override;

 private:
  const consumer::GroupContext& group_context_;
};

}  // namespace weir::coordinator::streams
