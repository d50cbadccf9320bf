#include "weir/balance/balancer.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/metadata/controller/partition_change.h"

namespace weir::balance {
namespace {

constexpr size_t kObstaclesShownMax = 10;
constexpr int64_t kDiskReportDelayMs = 10'000;

bool is_enabled(const metadata::ConfigContext& config) { return effective_broker_number(config, "weir.balance.auto") != 0; }

int64_t elapsed_ms(MonoTime since, MonoTime now) { return (now - since) / 1ms; }

std::string moving_status(const std::vector<Move>& moves) {
  std::map<std::string_view, size_t> counts;
  for (const Move& move : moves) ++counts[reason_name(move.reason)];
  std::vector<std::string> parts;
  for (const auto& [reason, count] : counts) parts.push_back(fmt::format("{} for {}", count, reason));
  return fmt::format("moving partitions: {}", fmt::join(parts, ", "));
}

std::string idle_status(std::vector<std::string> obstacles) {
  if (obstacles.empty()) return "balanced";
  if (const size_t count = obstacles.size(); count > kObstaclesShownMax) {
    obstacles.resize(kObstaclesShownMax);
    obstacles.push_back(fmt::format("and {} more", count - kObstaclesShownMax));
  }
  return fmt::format("idle: {}", fmt::join(obstacles, "; "));
}

// A later node may have the same ID.
void forget_removed_nodes(const metadata::MetadataImage& image, ConfigEdits& edits) {
  for (const auto& entry : cluster_config(image)) {
    if (!entry.key.starts_with(kRemovingPrefix)) continue;
    const std::string id = entry.key.substr(kRemovingPrefix.size());
    if (std::ranges::none_of(image.brokers, [&](const auto& broker) { return fmt::to_string(broker.key) == id; }))
      edits.set_cluster_wide(entry.key, std::nullopt);
  }
}

}  // namespace

protocol::ElectLeadersRequest Step::elections() const {
  protocol::ElectLeadersRequest request;
  auto& topics = request.topic_partitions.emplace();
  for (const Move& move : to_elect) {
    if (topics.empty() || topics.back().topic != move.target.topic) topics.emplace_back().topic = move.target.topic;
    topics.back().partitions.push_back(move.target.partition);
  }
  return request;
}

protocol::AlterPartitionReassignmentsRequest Step::reassignments(const metadata::MetadataImage& latest) const {
  protocol::AlterPartitionReassignmentsRequest request;
  const auto add = [&](const Move& move, std::optional<std::vector<BrokerId>> replicas) {
    auto& topics = request.topics;
    if (topics.empty() || topics.back().name != move.target.topic) topics.emplace_back().name = move.target.topic;
    topics.back().partitions.push_back({.partition_index = move.target.partition, .replicas = std::move(replicas)});
  };
  for (const Move& move : started) {
    const metadata::Partition* const partition = partition_of(latest, move.target);
    if (partition != nullptr && !is_reassigning(*partition) && partition->replicas == move.source)
      add(move, move.target.replicas);
  }
  for (const Move& move : canceled) {
    const metadata::Partition* const partition = partition_of(latest, move.target);
    if (partition != nullptr && is_reassigning(*partition) && target_replicas(*partition) == move.target.replicas)
      add(move, std::nullopt);
  }
  return request;
}

bool needs_steps(const metadata::ConfigContext& config) {
  return is_enabled(config) || cluster_config(config.image).contains(kStatusKey);
}

Step Balancer::step(const metadata::ConfigContext& config, MonoTime now) {
  active_since_ = std::min(active_since_, now);
  const std::set<BrokerId> lost = track_brokers(config, now);
  const std::string* const stored = cluster_config(config.image).find(kStatusKey);
  Step step;
  forget_removed_nodes(config.image, step.configs);
  if (const std::vector<Move> moves = recorded_moves(config.image); !moves.empty()) {
    step.new_status = supervise(config, moves, lost, now, step);
  } else if (!is_enabled(config)) {
    if (stored != nullptr) step.configs.set_cluster_wide(kStatusKey, std::nullopt);
  } else if (stored == nullptr) {
    step.new_status = "planning";
    next_plan_ = now + kSettleTime;  // for the first disk reports
  } else if (now >= next_plan_) {
    step.new_status = plan(config, {}, lost, now, step);
  } else if (unsettled_since_ != kFarFuture) {
    step.new_status = "planning";
  }
  lost_ = lost;
  if (stored != nullptr && step.new_status == *stored) step.new_status.reset();
  if (step.new_status) step.configs.set_cluster_wide(kStatusKey, step.new_status);
  return step;
}

// Returns the brokers that have been down for too long.
std::set<BrokerId> Balancer::track_brokers(const metadata::ConfigContext& config, MonoTime now) {
  const int64_t down_ms = effective_broker_number(config, "weir.balance.down.ms");
  std::map<BrokerId, MonoTime> down_since;
  std::set<BrokerId> lost;
  for (const auto& [id, broker] : config.image.brokers) {
    const auto known = down_since_.find(id);
    const MonoTime since = !broker->fenced ? kFarFuture : known == down_since_.end() ? now : std::min(known->second, now);
    down_since[id] = since;
    if (broker->fenced && down_ms >= 0 && elapsed_ms(since, now) >= down_ms) lost.insert(id);
  }
  if (down_since != down_since_) {
    down_since_ = std::move(down_since);
    unsettled_since_ = std::min(unsettled_since_, now);
    next_plan_ = std::min(now + kSettleTime, unsettled_since_ + kSettleTimeMax);
  }
  return lost;
}

std::optional<std::string> Balancer::supervise(const metadata::ConfigContext& config, const std::vector<Move>& moves,
                                               const std::set<BrokerId>& lost, MonoTime now, Step& step) {
  const NodeSurvey survey = survey_nodes(config, {});
  std::set<BrokerId> usable;
  for (const PlacementNode& node : survey.nodes) {
    if (node.is_eligible && node.excess_bytes == 0) usable.insert(node.id);
  }
  const bool is_wanted = is_enabled(config);
  bool has_completed = false;
  bool are_all_overdue = true;
  MonoTime oldest = now;
  std::vector<Move> blocked;
  std::set<std::string> moving_keys;
  std::set<std::string_view> moving_topics;
  for (const Move& move : moves) {
    const metadata::Partition* const partition = partition_of(config.image, move.target);
    if (partition == nullptr || target_replicas(*partition) != move.target.replicas) continue;
    if (!is_reassigning(*partition)) {
      for (const BrokerId id : move.source) {
        if (std::ranges::count(move.target.replicas, id) == 0) shrunk_at_[id] = now;
      }
      has_completed = true;
      if (partition->leader != partition->replicas.front()) step.to_elect.push_back(move);
      continue;
    }
    const MoveProgress& progress = progress_.try_emplace(move.key(), MoveProgress{now}).first->second;
    if (progress.cancellations >= kCancellationsMax) continue;
    oldest = std::min(oldest, progress.since);
    moving_keys.insert(move.key());
    ++step.moving;
    moving_topics.insert(move.target.topic);
    const bool has_destinations =
        std::ranges::all_of(partition->adding_replicas, [&](BrokerId id) { return usable.contains(id); });
    if (!is_wanted || !has_destinations || partition->leader == kNoBroker)
      blocked.push_back(move);
    else if (now - progress.since < kOverdueMoveTime)
      are_all_overdue = false;
  }
  blocked_since_ = blocked.empty() ? kFarFuture : std::min(blocked_since_, now);
  if (!blocked.empty() && (!is_wanted || now - blocked_since_ >= kBlockedMoveTimeout)) {
    for (const Move& move : blocked) ++progress_.at(move.key()).cancellations;
    step.canceled = std::move(blocked);
    step.cancel_reason = is_wanted ? "its leader or destination is unavailable" : "weir.balance.auto is false";
    blocked_since_ = kFarFuture;
  }
  // A slow move must not keep the temporary min.insync.replicas of other topics.
  std::vector<Move> ended;
  std::vector<Move> remaining;
  for (const Move& move : moves) {
    const bool remains = are_all_overdue ? moving_keys.contains(move.key()) : moving_topics.contains(move.target.topic);
    (remains ? remaining : ended).push_back(move);
    if (!remains) progress_.erase(move.key());
  }
  if (!ended.empty()) end_round(config, ended, step.configs);
  if (!ended.empty() && !has_completed) next_plan_ = now + kIdleInterval;
  if (remaining.empty()) return "planning";
  update_round(config, step.configs);
  if (!std::ranges::includes(lost_, lost)) {
    step.canceled = moves;
    std::erase_if(step.canceled, [](const Move& move) { return move.reason == MoveReason::kNodeDown; });
    step.cancel_reason = "the replicas of a node that is down are replaced first";
  }
  if (are_all_overdue && ended.empty() && step.canceled.empty() && now >= next_plan_) {
    plan(config, remaining, lost, now, step);
    remaining.insert(remaining.end(), step.started.begin(), step.started.end());
  }
  if (now - oldest < kSlowMoveTime) return moving_status(remaining);
  return moving_status(remaining) +
         "; slow: check that weir.balance.throttle.bytes exceeds their replication traffic, and run weir doctor";
}

std::optional<std::string> Balancer::plan(const metadata::ConfigContext& config, const std::vector<Move>& running,
                                          const std::set<BrokerId>& lost, MonoTime now, Step& step) {
  unsettled_since_ = kFarFuture;
  if (balanced_at_ == config.image.offset) return std::nullopt;
  NodeSurvey survey = survey_nodes(config, lost);
  // The space of a moved replica is freed with a delay. Acting earlier would move more than necessary.
  const int64_t delete_delay_ms = effective_broker_number(config, "log.segment.delete.delay.ms");
  for (PlacementNode& node : survey.nodes) {
    const MonoTime shrunk = shrunk_at_.try_emplace(node.id, active_since_).first->second;
    if (elapsed_ms(shrunk, now) - kDiskReportDelayMs < delete_delay_ms) node.excess_bytes = 0;
  }
  RoundPlan round = plan_round(config, std::move(survey), running);
  if (round.moves.empty()) {
    next_plan_ = now + kIdleInterval;
    if (round.obstacles.empty()) balanced_at_ = config.image.offset;
    return idle_status(std::move(round.obstacles));
  }
  begin_round(config, round.moves, step.configs);
  step.started = std::move(round.moves);
  step.moving += step.started.size();
  return moving_status(step.started);
}

}  // namespace weir::balance
