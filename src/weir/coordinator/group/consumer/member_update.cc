#include "weir/coordinator/group/consumer/member_update.h"

#include "weir/coordinator/group/consumer/patterns.h"
#include "weir/coordinator/group/modern/metadata_hash.h"

namespace weir::coordinator::consumer {
namespace {

constexpr int64_t kPatternRestMs = 10'000;  // between two searches for the same patterns, whatever topics come

void sort_once(auto& list) {
  std::ranges::sort(list);
  const auto doubled = std::ranges::unique(list);
  list.erase(doubled.begin(), doubled.end());
}

}  // namespace

Speaker heir_of(const Member& holder, std::string id) {
  Speaker heir{holder, holder.id};
  heir.member.id = std::move(id);
  heir.member.holding.epoch = 0;
  heir.member.holding.previous_epoch = 0;
  return heir;
}

void take_place(Records& records, const State& group, const Speaker& heir) {
  forget_member(records, group.id, heir.replaces);
  records.push_back(profile_record(group.id, heir.member));
  records.push_back(target_record(group.id, heir.member.id, group.target(heir.replaces)));
  records.push_back(holding_record(group.id, heir.member.id, heir.member.holding));
}

Turn::Turn(const State& group, const World& world, const Speaker& speaker)
    : group_(group),
      world_(world),
      replaces_(speaker.replaces),
      before_(speaker.member),
      after_(before_),
      patterns_(group.patterns),
      epoch_(group.epoch),
      target_epoch_(group.target_epoch),
      target_(group.target(place())) {}

bool Turn::others_use(const std::string& pattern) const {
  return std::ranges::any_of(group_.members,
                             [&](const auto& row) { return row.second.pattern == pattern && is_other(row.second); });
}

Result<void> Turn::update(Profile profile, Offset topics_seen) {
  static_cast<Profile&>(after_) = std::move(profile);
  const bool is_known = group_.member(place()) != nullptr;
  if (!is_known || static_cast<const Profile&>(after_) != before_) records_.push_back(profile_record(group_.id, after_));
  const bool topics_changed = after_.topics != before_.topics;
  const bool pattern_changed = after_.pattern != before_.pattern;
  subscription_changed_ = topics_changed || pattern_changed;
  bool rises = subscription_changed_;
  if (pattern_changed) rises = drop_pattern() || rises;
  if (!after_.pattern.empty() && !patterns_.contains(after_.pattern)) {
    WEIR_TRY(const bool found, look_up(after_.pattern));
    rises = rises || found;
  }
  WEIR_TRY(const bool refreshed, refresh_patterns());
  rises = rises || refreshed;
  if (!rises && topics_seen == world_.topics_changed) return {};
  const int64_t metadata_hash = modern::metadata_hash(topics_of_group(), world_.image);
  if (!rises && metadata_hash == group_.metadata_hash) return {};
  cause_ = !is_known               ? "joined"
           : subscription_changed_ ? "reads other topics"
           : refreshed             ? "its pattern matches other topics"
                                   : "topics changed";
  raise_epoch(metadata_hash);
  return {};
}

void Turn::raise_epoch(int64_t metadata_hash) {
  ++epoch_;
  records_.push_back(epoch_record(group_.id, epoch_, metadata_hash));
  if (!group_.has_topic_list) return;
  records_.push_back(modern::Change<protocol::ConsumerGroupPartitionMetadataKey, protocol::ConsumerGroupPartitionMetadataValue>{
      {.group_id = group_.id}, std::nullopt});
}

// The member's pattern until now goes with its last reader.
bool Turn::drop_pattern() {
  if (before_.pattern.empty() || others_use(before_.pattern)) return false;
  forget_pattern(records_, group_.id, before_.pattern);
  return patterns_.erase(before_.pattern) > 0;
}

// Whether it matches other topics than before. Each time the member whose turn it is decides what there is to match, as in Kafka.
Result<bool> Turn::look_up(const std::string& pattern) {
  Matched matched{.version = world_.image.offset.value(), .looked_up = world_.now.wall};
  WEIR_TRY(matched.topics, topics_matching(pattern, world_.image, world_.sight));
  records_.push_back(pattern_record(group_.id, pattern, matched));
  Matched& known = patterns_[pattern];
  const bool differs = known.topics != matched.topics;
  known = std::move(matched);
  return differs;
}

Result<bool> Turn::refresh_patterns() {
  bool differs = false;
  for (const auto& [pattern, matched] : group_.patterns) {
    if (!patterns_.contains(pattern)) continue;
    const int64_t age_ms = world_.now.wall - matched.looked_up;
    const bool has_new_topics = world_.topics_changed.value() > matched.version && age_ms > kPatternRestMs;
    if (!has_new_topics && age_ms <= world_.rules.pattern_refresh_ms) continue;
    WEIR_TRY(const bool found, look_up(pattern));
    differs = differs || found;
  }
  return differs;
}

std::vector<std::string_view> Turn::topics_of_group() const {
  std::map<std::string_view, int32_t> counts(group_.readers.begin(), group_.readers.end());
  if (const Member* known = group_.member(place())) {
    for (const std::string& topic : known->topics) --counts[topic];
  }
  for (const std::string& topic : after_.topics) ++counts[topic];
  for (const auto& [pattern, matched] : patterns_) {
    for (const std::string& topic : matched.topics) ++counts[topic];
  }
  std::vector<std::string_view> topics;
  for (const auto& [topic, count] : counts) {
    if (count > 0) topics.push_back(topic);
  }
  return topics;
}

std::vector<Uuid> Turn::topics_of(const Profile& member) const {
  std::vector<Uuid> ids;
  const auto add = [&](const std::vector<std::string>& names) {
    for (const std::string& name : names) {
      if (const metadata::Topic* topic = world_.image.topic(name)) ids.push_back(topic->id);
    }
  };
  add(member.topics);
  const auto matched = patterns_.find(member.pattern);
  if (matched != patterns_.end()) add(matched->second.topics);
  sort_once(ids);
  return ids;
}

// Most members decide; the first of the configuration when none has a wish.
std::string_view Turn::preferred_assignor() const {
  std::map<std::string_view, size_t> votes;
  const auto vote = [&](const Member& member) {
    if (member.assignor && world_.rules.assignor(*member.assignor) != nullptr) ++votes[*member.assignor];
  };
  for (const auto& [id, member] : group_.members) {
    if (is_other(member)) vote(member);
  }
  vote(after_);
  const auto best = std::ranges::max_element(votes, {}, [](const auto& row) { return row.second; });
  return best == votes.end() ? world_.rules.assignors.front()->name() : best->first;
}

void Turn::retarget() {
  if (target_epoch_ >= epoch_) return;
  if (!modern::may_assign(group_.target_time, world_.rules.assignment_interval_ms, world_.now.wall)) return;
  std::vector<const Member*> members;
  for (const auto& [id, member] : group_.members) {
    if (is_other(member)) members.push_back(&member);
  }
  members.push_back(&after_);
  std::ranges::sort(members, {}, [](const Member* member) -> const std::string& { return member->id; });
  modern::AssignmentQuestion question{.is_homogeneous = true};
  const Member* last = nullptr;
  for (const Member* member : members) {
    const std::string& known_as = member == &after_ ? place() : member->id;
    modern::Candidate candidate{.id = member->id, .instance_id = member->instance_id, .now = &group_.target(known_as)};
    const bool reads_the_same = last != nullptr && last->topics == member->topics && last->pattern == member->pattern;
    candidate.topics = reads_the_same ? question.members.back().topics : topics_of(*member);
    if (last != nullptr && !reads_the_same && candidate.topics != question.members.back().topics) question.is_homogeneous = false;
    for (const Uuid& id : candidate.topics) question.partitions.try_emplace(id, 0);
    question.members.push_back(std::move(candidate));
    last = member;
  }
  for (auto& [id, count] : question.partitions) count = world_.image.topic(id)->partition_count();
  std::vector<Partitions> targets = world_.rules.assignor(preferred_assignor())->assign(question);
  WEIR_ASSERT(targets.size() == members.size(), targets.size(), members.size());
  for (size_t at = 0; at < members.size(); ++at) {
    const bool is_recorded = group_.targets.contains(question.members[at].id) || (members[at] == &after_ && !replaces_.empty());
    if (!is_recorded || targets[at] != *question.members[at].now) {
      records_.push_back(target_record(group_.id, members[at]->id, targets[at]));
    }
    if (members[at] == &after_) target_ = std::move(targets[at]);
  }
  records_.push_back(target_epoch_record(group_.id, epoch_, world_.now.wall));
  target_epoch_ = epoch_;
}

void Turn::settle(const Partitions* owned) {
  const std::vector<Uuid> topics = topics_of(after_);
  const auto is_subscribed = [&](const TopicPartition& one) { return std::ranges::binary_search(topics, one.topic); };
  const auto is_taken = [&](const TopicPartition& one) {
    const auto owner = group_.owners.find(one);
    if (owner == group_.owners.end() || world_.rules.planted_given_before_released) return false;
    return owner->second != after_.id && owner->second != replaces_;
  };
  Holding next = modern::reconcile<TopicPartition>(after_.holding, {.epoch = target_epoch_,
                                                                    .target = target_,
                                                                    .reported = owned,
                                                                    .subscription_changed = subscription_changed_,
                                                                    .is_subscribed = is_subscribed,
                                                                    .is_taken = is_taken});
  if (next == after_.holding) return;
  after_.holding = std::move(next);
  records_.push_back(holding_record(group_.id, after_.id, after_.holding));
}

}  // namespace weir::coordinator::consumer
