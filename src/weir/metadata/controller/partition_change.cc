#include "weir/metadata/controller/partition_change.h"

#include <algorithm>

#include "weir/metadata/controller/features.h"
#include "weir/metadata/controller/placement.h"
#include "weir/metadata/metadata_version.h"

namespace weir::metadata {
namespace {

using Brokers = std::vector<BrokerId>;

bool has_all(const Brokers& brokers, const Brokers& wanted) {
  return std::ranges::all_of(wanted, [&](BrokerId id) { return std::ranges::contains(brokers, id); });
}
Brokers without(const Brokers& brokers, const Brokers& gone) {
  Brokers left;
  std::ranges::copy_if(brokers, std::back_inserter(left), [&](BrokerId id) { return !std::ranges::contains(gone, id); });
  return left;
}

// Builds the next state of a partition. Each step depends on the earlier ones.
class NextState {
 public:
  NextState(const PartitionRules& rules, const Partition& current, const PartitionUpdate& update)
      : rules_(rules), now_(current), update_(update), next_(current), elr_enabled_(is_elr_enabled(rules.image)) {}

  const Partition& decide() {
    apply_update();
    end_reassignment();
    update_elr();
    elect();
    if (next_.isr.empty() && !elr_enabled_) next_.isr = now_.isr;  // without ELR, the last member stays in the ISR
    remember_last_leader();
    place();
    return next_;
  }

 private:
  void apply_update() {
    if (update_.replicas) next_.replicas = *update_.replicas;
    if (update_.adding) next_.adding_replicas = *update_.adding;
    if (update_.removing) next_.removing_replicas = *update_.removing;
    if (update_.isr) next_.isr = *update_.isr;
    if (update_.recovery_state) next_.recovery_state = *update_.recovery_state;
    std::erase(next_.isr, update_.unclean_restart);
    WEIR_ASSERT(!next_.replicas.empty());
    WEIR_ASSERT(has_all(next_.replicas, next_.isr));
  }

  void end_reassignment() {
    if (!is_reassigning(next_)) return;
    const Brokers replicas = without(next_.replicas, next_.removing_replicas);
    const Brokers isr = without(next_.isr, next_.removing_replicas);
    if (isr.empty() || !has_all(isr, next_.adding_replicas)) return;
    // If the replication factor decreases, all remaining replicas must be in sync; otherwise completing would shrink the ISR.
    const bool fewer = next_.adding_replicas.size() < next_.removing_replicas.size();
    if (fewer && !has_all(isr, replicas)) return;
    next_.replicas = replicas;
    next_.isr = isr;
    next_.adding_replicas.clear();
    next_.removing_replicas.clear();
  }

  bool enough_in_sync() const {
    const auto replica_count = static_cast<int64_t>(next_.replicas.size());
    return static_cast<int64_t>(next_.isr.size()) >= std::min(rules_.min_insync_replicas, replica_count);
  }

  void update_elr() {
    next_.elr.clear();
    // With an empty ISR, the ELR from before the feature was disabled still holds the only complete replicas.
    const bool counts = elr_enabled_ || now_.isr.empty();
    if (!counts || enough_in_sync()) return;
    for (const BrokerId id : next_.replicas) {
      if (is_complete_now(id) && !std::ranges::contains(next_.isr, id) && id != update_.unclean_restart) next_.elr.push_back(id);
    }
  }

  bool is_complete_now(BrokerId id) const { return std::ranges::contains(now_.isr, id) || std::ranges::contains(now_.elr, id); }
  // Whether the replica has every committed record.
  bool is_complete(BrokerId id) const { return std::ranges::contains(next_.isr.empty() ? next_.elr : next_.isr, id); }
  bool is_acceptable_leader(BrokerId id) const { return id != update_.unclean_restart && rules_.is_acceptable_leader(now_, id); }

  BrokerId complete_leader() const {
    const auto qualifies = [&](BrokerId id) { return is_complete(id) && is_acceptable_leader(id); };
    const auto has_space = [&](BrokerId id) { return qualifies(id) && !rules_.is_full(now_, id); };
    const bool any_has_space = std::ranges::any_of(next_.replicas, has_space);
    const auto fits = [&](BrokerId id) { return any_has_space ? has_space(id) : qualifies(id); };
    if (update_.election == Election::kPreferred && fits(next_.replicas.front())) return next_.replicas.front();
    if (fits(now_.leader)) return now_.leader;
    const auto found = std::ranges::find_if(next_.replicas, fits);
    return found == next_.replicas.end() ? kNoBroker : *found;
  }
  BrokerId incomplete_leader() const {
    if (next_.isr.empty() && next_.elr.empty() && now_.last_known_elr.size() == 1) {
      const BrokerId last = now_.last_known_elr.front();
      if (std::ranges::contains(next_.replicas, last) && is_acceptable_leader(last)) return last;
    }
    if (!rules_.unclean_election && update_.election != Election::kUnclean) return kNoBroker;
    const auto found = std::ranges::find_if(next_.replicas, [&](BrokerId id) { return is_acceptable_leader(id); });
    return found == next_.replicas.end() ? kNoBroker : *found;
  }

  void elect() {
    next_.leader = complete_leader();
    if (next_.leader != kNoBroker) {
      if (!next_.isr.empty()) return;
      next_.isr = {next_.leader};
      std::erase(next_.elr, next_.leader);
      if (enough_in_sync()) next_.elr.clear();
      return;
    }
    next_.leader = incomplete_leader();
    if (next_.leader == kNoBroker) return;
    next_.isr = {next_.leader};
    next_.elr.clear();
    next_.recovery_state = LeaderRecoveryState::kRecovering;
  }

  // Records the last leader while the partition is leaderless, unless its replica was emptied.
  void remember_last_leader() {
    if (next_.leader != kNoBroker) {
      next_.last_known_elr.clear();
      return;
    }
    if (!elr_enabled_) return;
    std::erase_if(next_.last_known_elr, [&](BrokerId id) { return !std::ranges::contains(next_.replicas, id); });
    const bool none_known = next_.isr.empty() && next_.elr.empty() && next_.last_known_elr.empty();
    if (std::ranges::contains(next_.replicas, now_.leader)) {
      next_.last_known_elr = {now_.leader};
    } else if (none_known && is_complete_now(update_.unclean_restart)) {
      next_.last_known_elr = {update_.unclean_restart};
    }
    if (update_.lost_all_records) std::erase(next_.last_known_elr, update_.unclean_restart);
  }

  void place() {
    next_.directories.clear();
    for (const BrokerId id : next_.replicas) {
      const auto at = std::ranges::find(now_.replicas, id);
      if (update_.directory && update_.directory->first == id) {
        next_.directories.push_back(update_.directory->second);
      } else if (at != now_.replicas.end()) {
        next_.directories.push_back(now_.directories.at(static_cast<size_t>(at - now_.replicas.begin())));
      } else {
        next_.directories.push_back(default_directory(rules_.image, id));
      }
    }
  }

  const PartitionRules& rules_;
  const Partition& now_;
  const PartitionUpdate& update_;
  Partition next_;
  const bool elr_enabled_;
};

bool is_new_epoch(int16_t metadata_version, const Partition& current, const Partition& next) {
  if (next.leader != current.leader || !has_all(next.replicas, current.replicas)) return true;
  // Brokers before Kafka 3.6 notice an ISR shrink only with a new leader epoch (KAFKA-15021).
  return metadata_version < kLevelShrinkKeepsEpoch && !has_all(next.isr, current.isr);
}

template <typename T>
bool set_if_different(const T& current, const T& next, std::optional<T>& field) {
  if (current == next) return false;
  field = next;
  return true;
}

}  // namespace

bool is_reassigning(const Partition& partition) {
  return !partition.adding_replicas.empty() || !partition.removing_replicas.empty();
}

bool is_elr_enabled(const MetadataImage& image) { return image.feature_level(kElrFeature) >= 1; }

bool PartitionRules::is_acceptable_leader(const Partition& partition, BrokerId id) const {
  const Broker* broker = image.broker(id);
  if (broker == nullptr || id == fencing || broker->in_controlled_shutdown) return false;
  if (broker->fenced && id != unfencing) return false;
  const auto at = std::ranges::find(partition.replicas, id);
  return at == partition.replicas.end() ||
         has_directory(*broker, partition.directories.at(static_cast<size_t>(at - partition.replicas.begin())));
}

bool PartitionRules::is_full(const Partition& partition, BrokerId id) const {
  const Broker* broker = image.broker(id);
  if (full == nullptr || broker == nullptr) return false;
  const auto at = std::ranges::find(partition.replicas, id);
  if (at == partition.replicas.end()) return full->is_full(*broker);
  return full->is_full(*broker, partition.directories.at(static_cast<size_t>(at - partition.replicas.begin())));
}

PartitionRules partition_rules(const ControllerContext& context, const Topic& topic) {
  const ConfigMap& overrides = context.image.topic_config(topic.name);
  PartitionRules rules{.image = context.image, .full = context.full};
  rules.min_insync_replicas = effective_topic_number(context.configs(), overrides, "min.insync.replicas");
  rules.unclean_election = effective_topic_number(context.configs(), overrides, "unclean.leader.election.enable") != 0;
  return rules;
}

std::optional<protocol::PartitionChangeRecord> change_partition(const PartitionRules& rules, Uuid topic, PartitionIndex index,
                                                                const Partition& current, const PartitionUpdate& update) {
  const Partition next = NextState(rules, current, update).decide();
  const int16_t version = rules.image.feature_level("metadata.version");
  protocol::PartitionChangeRecord record;
  record.topic_id = topic;
  record.partition_id = index;
  bool changes = set_if_different(current.isr, next.isr, record.isr);
  changes |= set_if_different(current.replicas, next.replicas, record.replicas);
  changes |= set_if_different(current.adding_replicas, next.adding_replicas, record.adding_replicas);
  changes |= set_if_different(current.removing_replicas, next.removing_replicas, record.removing_replicas);
  changes |= set_if_different(current.elr, next.elr, record.eligible_leader_replicas);
  changes |= set_if_different(current.last_known_elr, next.last_known_elr, record.last_known_elr);
  if (has_directories(version)) changes |= set_if_different(current.directories, next.directories, record.directories);
  if (current.recovery_state != next.recovery_state) {
    record.leader_recovery_state = static_cast<int8_t>(next.recovery_state);
    changes = true;
  }
  if (update.bump_leader_epoch || is_new_epoch(version, current, next)) {
    record.leader = next.leader;
    changes = true;
  }
  return changes ? std::optional(std::move(record)) : std::nullopt;
}

}  // namespace weir::metadata
