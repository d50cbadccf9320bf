// A consumer group (KIP-848) in its partition of __consumer_offsets.
#pragma once

#include "weir/coordinator/group/consumer/group_context.h"
#include "weir/coordinator/group/consumer/machine.h"
#include "weir/coordinator/group/modern/modern_group.h"

namespace weir::coordinator::consumer {

class ConsumerGroup final : public modern::ModernGroup {
 public:
  static constexpr modern::Kind kKind = modern::Kind::kConsumer;

  // `group_context` must outlive the group.
  ConsumerGroup(std::string id, const GroupContext& group_context) : group_context_(group_context) { state_.id = std::move(id); }

  modern::Kind kind() const override { return kKind; }
  std::string_view state() const override { return state_of(state_); }
  std::string_view protocol_type() const override { return "consumer"; }
  size_t member_count() const override { return state_.members.size(); }
  bool is_subscribed_to(std::string_view topic) const override;
  bool is_deleted() const override;
  int32_t epoch() const override { return state_.epoch; }
  group::Cause cause() const override { return volatile_state_.cause; }
  Result<void> apply(const modern::Row& row) override;
  void on_loaded(group::Now now) override;
  modern::Rows tick(group::Now now) override;
  MonoTime wake_at() const override { return volatile_state_.deadlines.next(); }
  modern::Rows tombstones() const override;

  const State& group() const { return state_; }
  // The assignor that most members request, or the default.
  std::string_view assignor() const;
  VolatileState& volatile_state() { return volatile_state_; }
  HeartbeatContext heartbeat_context(group::Now now) const { return group_context_.heartbeat_context(state_.id, now); }

 private:
  const GroupContext& group_context_;
  State state_;
  VolatileState volatile_state_;
};

}  // namespace weir::coordinator::consumer
