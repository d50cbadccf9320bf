#include "weir/chain/route.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/assert.h"

namespace weir::chain {
namespace {

constexpr size_t kReportQuorum = 2;

bool report_matches(const TopicReport& report, std::optional<Uuid> id) { return report.id && (!id || report.id == id); }

}  // namespace

Route::Route(std::string name, Uuid id) : name_(std::move(name)) {
  if (!id.is_zero()) id_ = id;
}

bool Route::has_quorum(std::optional<Uuid> id, bool matching, MonoTime since) const {
  size_t count = 0;
  size_t live_brokers = 1;
  for (const TopicReport& report : reports_) {
    if (report.from == kNoBroker || report.requested_at < since) continue;
    live_brokers = std::max(live_brokers, report.live_brokers);
    if (report_matches(report, id) == matching) ++count;
  }
  if (count < std::min(kReportQuorum, live_brokers)) return false;
  WEIR_ASSERT(reports_.size() > 1 || reports_.front().live_brokers <= 1, name_);
  return true;
}

void Route::add(const TopicReport& report, MonoTime now) {
  const std::optional<Uuid> known_id = id_;
  const LeaderEpoch known_epoch = leader_.epoch;
  std::erase_if(reports_, [&](const TopicReport& earlier) { return earlier.from == report.from; });
  reports_.push_back(report);
  if (report.from != kNoBroker) responder_ = report.from;
  if (!id_ && report.id && has_quorum(report.id, true, MonoTime{INT64_MIN})) id_ = report.id;
  if (report_matches(report, id_)) {
    missing_since_.reset();
  } else if (!missing_since_) {
    missing_since_ = now;
  }
  if (!id_) return;
  // The new report comes last, so it decides between reports of the same epoch.
  for (const TopicReport& one : reports_) {
    const bool is_newer =
        one.leader.epoch > leader_.epoch || (one.leader.epoch == leader_.epoch && one.leader.broker != kNoBroker);
    if (one.id == id_ && is_newer) leader_ = one.leader;
  }
  WEIR_ASSERT((!known_id || id_ == known_id) && leader_.epoch >= known_epoch, name_, leader_.epoch, known_epoch);
}

Result<void> Route::check_exists() {
  if (!missing_since_ || !has_quorum(id_, false, *missing_since_ + (id_ ? kDeletedAfter : kAbsentAfter))) return {};
  if (id_) return fail(ErrorCode::kUnknownTopicId, fmt::format("topic \"{}\" was deleted or replaced", name_));
  missing_since_.reset();  // it may be created before the next call
  return fail(ErrorCode::kUnknownTopicOrPartition, fmt::format("topic \"{}\" does not exist", name_));
}

}  // namespace weir::chain
