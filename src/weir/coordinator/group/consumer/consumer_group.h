// A consumer group of the new protocol in its partition of __consumer_offsets.
#pragma once

#include "weir/coordinator/group/consumer/group_context.h"
#include "weir/coordinator/group/consumer/machine.h"
#include "weir/coordinator/group/modern/modern_group.h"

namespace weir::coordinator::consumer {

class Kept final : public modern::KeptGroup {
 public:
  // `site` outlives it.
  Kept(std::string id, const Site& site) : site_(site) { state_.id = std::move(id); }

  modern::Kind kind() const override { return modern::Kind::kConsumer; }
  std::string_view state() const override { return state_of(state_); }
  std::string_view protocol_type() const override { return "consumer"; }
  size_t member_count() const override { return state_.members.size(); }
  bool reads(std::string_view topic) const override;
  bool is_gone() const override;
  int32_t epoch() const override { return state_.epoch; }
  group::Cause cause() const override { return soft_.cause; }
  Result<void> apply(const modern::Row& row) override;
  void opened(group::Now now) override;
  modern::Rows tick(group::Now now) override;
  MonoTime wake_at() const override { return soft_.deadlines.next(); }
  modern::Rows tombstones() const override;

  const State& group() const { return state_; }
  // What most members want, or the default.
  std::string_view assignor() const;
  Soft& soft() { return soft_; }
  World world(group::Now now) const { return site_.world(state_.id, now); }

 private:
  const Site& site_;
  State state_;
  Soft soft_;
};

}  // namespace weir::coordinator::consumer
