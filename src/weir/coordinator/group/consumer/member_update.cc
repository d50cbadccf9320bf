#include "weir/coordinator/group/consumer/member_update.h"

#include <re2/re2.h>

#include <fmt/format.h>

#include "weir/base/abbreviated_message.h"
#include "weir/base/name_pattern.h"
#include "weir/base/regex_size.h"
#include "weir/coordinator/group/modern/metadata_hash.h"

namespace weir::coordinator::consumer {
namespace {

constexpr int64_t kPatternMinIntervalMs = 10'000;  // minimum time between refreshes when topics change

// Returns the sorted names of the visible topics that match `pattern` in full. Patterns use RE2 syntax, as in Kafka, so matching
// takes time linear in the length of the topic name. Errors: kInvalidRegularExpression.
Result<std::vector<std::string>> topics_matching(const std::string& pattern, const metadata::MetadataImage& image,
                                                 const group::TopicVisibility* visibility) {
  if (is_regex_too_large(pattern)) return fail(ErrorCode::kInvalidRegularExpression, kRegexTooLarge);
  RE2::Options options;
  options.set_log_errors(false);
  const RE2 expression(pattern, options);
  if (!expression.ok()) {
    return fail(ErrorCode::kInvalidRegularExpression,
                abbreviated_message(fmt::format("SubscribedTopicRegex `{}` is not a valid regular expression: {}.", pattern,
                                                expression.error())));
  }
  std::vector<std::string> names;
  for (const auto& [name, topic] : image.topics_by_name) {
    if (RE2::FullMatch(name, expression) && (visibility == nullptr || visibility->is_visible(name))) names.push_back(name);
  }
  return names;
}

}  // namespace

Requester replacement_for(const Member& holder, std::string id) {
  Requester replacement{holder, holder.id};
  replacement.member.id = std::move(id);
  replacement.member.assignment.epoch = 0;
  replacement.member.assignment.previous_epoch = 0;
  return replacement;
}

MemberUpdate::MemberUpdate(const State& group, const HeartbeatContext& context, const Requester& requester)
    : group_(group),
      context_(context),
      replaces_(requester.replaces),
      before_(requester.member),
      after_(before_),
      patterns_(group.patterns),
      epoch_(group.epoch),
      target_epoch_(group.target_epoch),
      target_(group.target(current_id())) {
  if (replaces_.empty()) return;
  add_member_tombstones(records_, group.id, replaces_);
  records_.push_back(member_metadata_record(group.id, before_));
  records_.push_back(target_record(group.id, before_.id, target_));
  records_.push_back(assignment_record(group.id, before_.id, before_.assignment));
}

Records MemberUpdate::finish(VolatileState& volatile_state) && {
  if (!cause_.empty()) volatile_state.cause = {std::string(cause_), group::describe_member(after_)};
  return std::move(records_);
}

bool MemberUpdate::is_pattern_used_by_others(const std::string& pattern) const {
  return std::ranges::any_of(group_.members,
                             [&](const auto& row) { return row.second.pattern == pattern && is_other(row.second); });
}

Result<void> MemberUpdate::update(MemberMetadata member_metadata, Offset applied_topics_offset) {
  const std::string old_assignor(member_metadata.assignor != before_.assignor ? preferred_assignor() : std::string_view());
  static_cast<MemberMetadata&>(after_) = std::move(member_metadata);
  const bool is_known = group_.member(current_id()) != nullptr;
  if (!is_known || static_cast<const MemberMetadata&>(after_) != before_)
    records_.push_back(member_metadata_record(group_.id, after_));
  const bool topics_change_offset = after_.topics != before_.topics;
  const bool pattern_changed = after_.pattern != before_.pattern;
  subscription_changed_ = topics_change_offset || pattern_changed;
  const bool assignor_changed = !old_assignor.empty() && old_assignor != preferred_assignor();
  bool bumps_epoch = subscription_changed_ || assignor_changed;
  if (pattern_changed) bumps_epoch = drop_pattern() || bumps_epoch;
  if (!after_.pattern.empty() && !patterns_.contains(after_.pattern)) {
    // A pattern that the group has stored is exempt, because its error would reach every member.
    if (pattern_changed && is_name_pattern_too_large(after_.pattern))
      return fail(ErrorCode::kInvalidRegularExpression, kNamePatternTooLarge);
    WEIR_TRY(const bool found, resolve_pattern(after_.pattern));
    bumps_epoch = bumps_epoch || found;
  }
  WEIR_TRY(const bool refreshed, refresh_patterns());
  bumps_epoch = bumps_epoch || refreshed;
  if (!bumps_epoch && applied_topics_offset == context_.topics_change_offset) return {};
  const int64_t metadata_hash = modern::metadata_hash(topics_of_group(), context_.image);
  if (!bumps_epoch && metadata_hash == group_.metadata_hash) return {};
  cause_ = !is_known               ? "joined"
           : subscription_changed_ ? "changed its subscription"
           : assignor_changed      ? "requested another assignor"
           : refreshed             ? "detected a change in the topics that a pattern matches"
                                   : "detected a change in topic metadata";
  bump_epoch(metadata_hash);
  return {};
}

void MemberUpdate::bump_epoch(int64_t metadata_hash) {
  ++epoch_;
  records_.push_back(epoch_record(group_.id, epoch_, metadata_hash));
  if (!group_.has_topic_list) return;
  records_.push_back(TopicListRecord{{.group_id = group_.id}, std::nullopt});
}

// Deletes the member's previous pattern if no other member uses it.
bool MemberUpdate::drop_pattern() {
  if (before_.pattern.empty() || is_pattern_used_by_others(before_.pattern)) return false;
  add_pattern_tombstone(records_, group_.id, before_.pattern);
  return patterns_.erase(before_.pattern) > 0;
}

// Returns whether the matching topics have changed. As in Kafka, the requesting member's permissions decide which topics can
// match.
Result<bool> MemberUpdate::resolve_pattern(const std::string& pattern) {
  ResolvedPattern matched{.version = context_.image.offset.value(), .resolved_at = context_.now.wall};
  WEIR_TRY(matched.topics, topics_matching(pattern, context_.image, context_.visibility));
  records_.push_back(pattern_record(group_.id, pattern, matched));
  ResolvedPattern& known = patterns_[pattern];
  const bool differs = known.topics != matched.topics;
  known = std::move(matched);
  return differs;
}

Result<bool> MemberUpdate::refresh_patterns() {
  bool differs = false;
  for (const auto& [pattern, matched] : group_.patterns) {
    if (!patterns_.contains(pattern)) continue;
    const int64_t age_ms = context_.now.wall - matched.resolved_at;
    const bool has_new_topics = context_.topics_change_offset.value() > matched.version && age_ms > kPatternMinIntervalMs;
    if (!has_new_topics && age_ms <= context_.config.pattern_refresh_ms) continue;
    WEIR_TRY(const bool found, resolve_pattern(pattern));
    differs = differs || found;
  }
  return differs;
}

std::vector<std::string_view> MemberUpdate::topics_of_group() const {
  std::map<std::string_view, int32_t> counts(group_.subscriber_counts.begin(), group_.subscriber_counts.end());
  if (const Member* known = group_.member(current_id())) {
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

std::vector<Uuid> MemberUpdate::topics_of(const MemberMetadata& member) const {
  std::vector<Uuid> ids;
  const auto add = [&](const std::vector<std::string>& names) {
    for (const std::string& name : names) {
      if (const metadata::Topic* topic = context_.image.topic(name)) ids.push_back(topic->id);
    }
  };
  add(member.topics);
  const auto matched = patterns_.find(member.pattern);
  if (matched != patterns_.end()) add(matched->second.topics);
  modern::sort_unique(ids);
  return ids;
}

// The assignor that most members request, or the first configured one.
std::string_view MemberUpdate::preferred_assignor() const {
  std::map<std::string_view, size_t> votes;
  const auto vote = [&](const Member& member) {
    if (member.assignor && context_.config.assignor(*member.assignor) != nullptr) ++votes[*member.assignor];
  };
  for (const auto& [id, member] : group_.members) {
    if (is_other(member)) vote(member);
  }
  vote(after_);
  const auto best = std::ranges::max_element(votes, {}, [](const auto& row) { return row.second; });
  return best == votes.end() ? context_.config.assignors.front()->name() : best->first;
}

void MemberUpdate::update_target() {
  if (target_epoch_ >= epoch_) return;
  if (!modern::may_assign(group_.target_time, context_.config.assignment_interval_ms, context_.now.wall)) return;
  std::vector<const Member*> members;
  for (const auto& [id, member] : group_.members) {
    if (is_other(member)) members.push_back(&member);
  }
  members.push_back(&after_);
  std::ranges::sort(members, {}, [](const Member* member) -> const std::string& { return member->id; });
  modern::AssignmentSpec spec{.is_homogeneous = true};
  const Member* last = nullptr;
  for (const Member* member : members) {
    const std::string& known_as = member == &after_ ? current_id() : member->id;
    modern::MemberSpec candidate{.id = member->id, .instance_id = member->instance_id, .current = &group_.target(known_as)};
    const bool reads_the_same = last != nullptr && last->topics == member->topics && last->pattern == member->pattern;
    candidate.topics = reads_the_same ? spec.members.back().topics : topics_of(*member);
    if (last != nullptr && !reads_the_same && candidate.topics != spec.members.back().topics) spec.is_homogeneous = false;
    for (const Uuid& id : candidate.topics) spec.partitions.try_emplace(id, 0);
    spec.members.push_back(std::move(candidate));
    last = member;
  }
  for (auto& [id, count] : spec.partitions) count = context_.image.topic(id)->partition_count();
  std::vector<Partitions> targets = context_.config.assignor(preferred_assignor())->assign(spec);
  WEIR_ASSERT(targets.size() == members.size(), targets.size(), members.size());
  for (size_t at = 0; at < members.size(); ++at) {
    const bool is_recorded = group_.targets.contains(spec.members[at].id) || (members[at] == &after_ && !replaces_.empty());
    if (!is_recorded || targets[at] != *spec.members[at].current) {
      records_.push_back(target_record(group_.id, members[at]->id, targets[at]));
    }
    if (members[at] == &after_) target_ = std::move(targets[at]);
  }
  records_.push_back(target_epoch_record(group_.id, epoch_, context_.now.wall));
  target_epoch_ = epoch_;
}

void MemberUpdate::reconcile_member(const Partitions* owned) {
  const std::vector<Uuid> topics = topics_of(after_);
  const auto is_subscribed = [&](const TopicPartition& one) { return std::ranges::binary_search(topics, one.topic); };
  const auto is_owned_by_other = [&](const TopicPartition& one) {
    const auto owner = group_.owners.find(one);
    if (owner == group_.owners.end() || context_.config.planted_given_before_released) return false;
    return owner->second != after_.id && owner->second != replaces_;
  };
  MemberAssignment next = modern::reconcile<TopicPartition>(after_.assignment, {.epoch = target_epoch_,
                                                                                .target = target_,
                                                                                .reported = owned,
                                                                                .subscription_changed = subscription_changed_,
                                                                                .is_subscribed = is_subscribed,
                                                                                .is_owned_by_other = is_owned_by_other});
  if (next == after_.assignment) return;
  after_.assignment = std::move(next);
  records_.push_back(assignment_record(group_.id, after_.id, after_.assignment));
}

}  // namespace weir::coordinator::consumer
