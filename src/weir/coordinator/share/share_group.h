// A share group (KIP-932) in its partition of __consumer_offsets.
#pragma once

#include "weir/coordinator/group/consumer/group_context.h"
#include "weir/coordinator/group/modern/modern_group.h"
#include "weir/coordinator/share/membership.h"
#include "weir/runtime/event.h"

namespace weir::coordinator::share {

class ShareGroup final : public modern::GroupOf<modern::Kind::kShare, GroupState, VolatileState, GroupRecord, apply> {
 public:
  // `group_context` and `fixed` must outlive the group.
  ShareGroup(std::string id, const consumer::GroupContext& group_context, const metadata::StaticConfig& fixed)
      : GroupOf(std::move(id)), group_context_(group_context), fixed_(fixed) {
    state_.epoch = 0;
  }

  std::string_view state() const override { return state_.members.empty() ? "Empty" : "Stable"; }
  bool is_subscribed_to(std::string_view topic) const override { return state_.subscriber_counts.contains(topic); }
  bool is_deleted() const override;
  bool is_stable() const override { return state_.target_epoch == state_.epoch; }
  void on_loaded(group::Now now) override;
  modern::Rows tick(group::Now now) override;
  modern::Rows tombstones() const override;

  HeartbeatContext heartbeat_context(group::Now now) const;
  // Non-null while share state is being initialized or deleted. The event is set when the operation finishes.
  std::shared_ptr<runtime::Event> initializing;

 private:
  const consumer::GroupContext& group_context_;
  const metadata::StaticConfig& fixed_;
};

}  // namespace weir::coordinator::share
