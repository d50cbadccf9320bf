// A share group (KIP-932) in its partition of __consumer_offsets.
#pragma once

#include "weir/coordinator/group/consumer/group_context.h"
#include "weir/coordinator/group/modern/modern_group.h"
#include "weir/coordinator/share/membership.h"
#include "weir/runtime/event.h"

namespace weir::coordinator::share {

class ShareGroup final : public modern::ModernGroup {
 public:
  static constexpr modern::Kind kKind = modern::Kind::kShare;

  // `group_context` and `fixed` must outlive the group.
  ShareGroup(std::string id, const consumer::GroupContext& group_context, const metadata::StaticConfig& fixed)
      : group_context_(group_context), fixed_(fixed) {
    state_.id = std::move(id);
    state_.epoch = 0;
  }

  modern::Kind kind() const override { return kKind; }
  std::string_view state() const override { return state_.members.empty() ? "Empty" : "Stable"; }
  std::string_view protocol_type() const override { return "share"; }
  size_t member_count() const override { return state_.members.size(); }
  bool is_subscribed_to(std::string_view topic) const override { return state_.subscriber_counts.contains(topic); }
  bool is_deleted() const override;
  int32_t epoch() const override { return state_.epoch; }
  bool is_stable() const override { return state_.target_epoch == state_.epoch; }
  Result<void> apply(const modern::Row& row) override;
  void on_loaded(group::Now now) override;
  modern::Rows tick(group::Now now) override;
  MonoTime wake_at() const override { return volatile_state_.deadlines.next(); }
  modern::Rows tombstones() const override;

  const GroupState& group() const { return state_; }
  VolatileState& volatile_state() { return volatile_state_; }
  HeartbeatContext heartbeat_context(group::Now now) const;
  // Non-null while share state is being initialized or deleted. The event is set when the operation finishes.
  std::shared_ptr<runtime::Event> initializing;

 private:
  const consumer::GroupContext& group_context_;
  const metadata::StaticConfig& fixed_;
  GroupState state_;
  VolatileState volatile_state_;
};

}  // namespace weir::coordinator::share
