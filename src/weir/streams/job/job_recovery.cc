// Compares the positions of a job with the forks of a recovery.
#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/streams/job/job_state.h"

namespace weir::streams {
namespace {

// A job that has lost its state has no position, and so no topic ID.
const TopicFork* fork_of_source(const Recovery& recovery, const SourceDefinition& source,
                                const std::vector<Position>& positions) {
  if (!positions.empty()) return recovery.find_topic(positions.front().topic);
  const auto found = std::ranges::find(recovery.topics, source.topic, &TopicFork::name);
  return found == recovery.topics.end() ? nullptr : &*found;
}

std::vector<RecoveryEffect> effects_on_input(const Recovery& recovery, const TopicFork& fork,
                                             const std::vector<Position>& positions) {
  using enum RecoveryEffect::Kind;
  if (fork.is_emptied) return {{.kind = kLacksInput, .topic = fork.name}};
  std::map<PartitionIndex, Offset> read;
  for (int32_t index = 0; index < std::ssize(fork.partitions); ++index) read[PartitionIndex(index)] = Offset(0);
  for (const Position& position : positions) read[position.partition] = position.next;
  std::vector<RecoveryEffect> effects;
  const bool is_promotion = !recovery.mirror.empty();  // only a mirror copies state that is ahead of the records
  for (const auto& [partition, next] : read) {
    const Offset at = fork.at(partition).offset;
    if (next > at && is_promotion) effects.push_back({kIncludesLost, fork.name, partition, at, next});
    if (next < at && !recovery.is_clean()) effects.push_back({kMayRepeat, fork.name, partition, next, at});
  }
  return effects;
}

}  // namespace

void Job::State::move_to_forks(const Recovery& recovery) {
  std::vector<StoredPosition> positions = feed.positions();
  std::map<size_t, SourceFeed::PassedGap> gaps;  // by source
  for (StoredPosition& stored : positions) {
    Position& position = stored.position;
    const TopicFork* const fork = recovery.find_topic(position.topic);
    if (fork == nullptr) continue;
    position.epoch = kNoLeaderEpoch;  // each cluster has its own leader epochs
    const Offset at = fork->at(position.partition).offset;
    if (position.next <= at) continue;
    SourceFeed::PassedGap& gap = gaps[position.source];
    gap.sources = {position.source};
    gap.topic = position.topic;
    gap.next[position.partition] = {at, kNoLeaderEpoch};
    gap.description = fmt::format("it had read records of topic \"{}\" that a {} has lost; see weir recovery status", fork->name,
                                  name_of(recovery.kind));
    position.next = at;
  }
  feed.restore(positions);
  frontier.positions = known_positions(positions);
  for (const auto& [source, gap] : gaps) report_gap(gap);
}

Uuid Job::state_topic_id() const { return state_->options.state_topic.id; }

std::optional<std::map<std::string, std::vector<RecoveryEffect>>> Job::follow_recovery(const Recovery& recovery) {
  State& job = *state_;
  DataflowProgress& progress = job.dataflows.progress();
  const bool is_promotion = !recovery.mirror.empty();
  int64_t followed = 0;
  for (size_t dataflow = 0; dataflow < job.dataflows.size(); ++dataflow)
    followed = std::max(followed, progress.issues(dataflow).followed_recovery());
  // A dataflow that has joined the job since may later be its only one.
  for (size_t dataflow = 0; dataflow < job.dataflows.size(); ++dataflow) {
    if (progress.issues(dataflow).followed_recovery() < followed) progress.issues(dataflow).set_followed_recovery(followed);
  }
  if (followed >= recovery.number) return std::nullopt;
  const bool began_after_it = recovery.has_sql_state && job.frontier.epoch == 0 && !is_promotion;
  std::map<std::string, std::vector<RecoveryEffect>> effects;
  for (size_t dataflow = 0; dataflow < job.dataflows.size(); ++dataflow) {
    progress.issues(dataflow).set_followed_recovery(recovery.number);
    if (began_after_it) continue;
    std::vector<RecoveryEffect>& own = effects[job.dataflows[dataflow].name()];
    for (const size_t source : progress.upstream_sources(dataflow)) {
      std::vector<Position> positions = job.frontier.positions;
      std::erase_if(positions, [&](const Position& one) { return one.source != source; });
      const TopicFork* const fork = fork_of_source(recovery, job.sources[source], positions);
      if (fork == nullptr) continue;
      for (RecoveryEffect& effect : effects_on_input(recovery, *fork, positions)) {
        if (std::ranges::count(own, effect) == 0) own.push_back(std::move(effect));
      }
      if (fork->is_emptied && std::ranges::count(job.dataflows[dataflow].inputs(), job.sources[source].name) > 0)
        progress.issues(dataflow).add_gap(
            fmt::format("topic \"{}\" has lost its records in a {}", fork->name, name_of(recovery.kind)));
    }
  }
  if (is_promotion) job.move_to_forks(recovery);
  return effects;
}

}  // namespace weir::streams
