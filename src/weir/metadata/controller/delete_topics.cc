#include <algorithm>
#include <cstdlib>
#include <set>

#include "weir/protocol/weir/tier_state.h"
#include "weir/metadata/controller/topics.h"
#include "weir/metadata/mirror_partition.h"
#include "weir/metadata/mirrors.h"

namespace weir::metadata {
namespace {

using Deleted = protocol::DeleteTopicsResponse::DeletableTopicResult;
using Asked = protocol::DeleteTopicsRequest::DeleteTopicState;

constexpr size_t kRecordedDeletionsMax = 10'000;

Deleted not_deleted(const Asked& asked, ErrorCode code, std::string message = {}) {
  Deleted result;
  result.name = asked.name;
  result.topic_id = asked.topic_id;
  set_error(result, Error(code, std::move(message)));
  return result;
}

std::vector<Asked> asked_topics(const protocol::DeleteTopicsRequest& request) {
  std::vector<Asked> asked = request.topics;
  for (const std::string& name : request.topic_names) asked.push_back({name, kZeroUuid});
  return asked;
}

// Decides the whole request: what it means more than once, in whatever way, gets one refusal and stays.
class Deleter {
 public:
  Deleter(const ControllerContext& context, const std::vector<Asked>& asked) : context_(context) {
    for (const Asked& topic : asked) {
      const std::string meaning = meaning_of(topic);
      mentions_.count(meaning);
      (topic.topic_id.is_zero() ? meant_by_name_ : meant_by_id_).insert(meaning);
    }
  }

  void add(const Asked& asked) {
    const bool by_id = !asked.topic_id.is_zero();
    if (by_id && asked.name)
      return answer(not_deleted(asked, ErrorCode::kInvalidRequest, "specify either a topic name or a topic ID, not both"));
    if (!by_id && !asked.name)
      return answer(not_deleted(asked, ErrorCode::kInvalidRequest, "neither a topic name nor a topic ID was specified"));
    const Mention mention = mentions_.next(meaning_of(asked));
    if (mention == Mention::kRepeated) return;
    if (mention == Mention::kFirstOfMany) return answer(named_too_often(asked));
    const Topic* topic = find(asked);
    if (topic == nullptr) {
      return answer(not_deleted(asked, by_id ? ErrorCode::kUnknownTopicId : ErrorCode::kUnknownTopicOrPartition));
    }
    if (const std::optional<MirrorTopic> state = find_mirror_topic(context_.image, topic->id)) {
      const bool is_orphan = state->is_orphaned && state->phase == MirrorPhase::kMirroring;
      if (state->is_read_only() && !is_orphan)
        return answer(not_deleted(asked, ErrorCode::kPolicyViolation, read_only_error(*state).message()));
      // While the mirror exists, the state of a promoted topic keeps it from creating the topic again.
      const std::optional<MirrorDefinition> mirror = find_mirror(context_.image, state->mirror);
      if (is_orphan || !mirror || mirror->id != state->mirror_id)
        set_cluster_wide(std::string(kMirrorTopicPrefix) + topic->id.text(), std::nullopt);
      for (int32_t i = 0; is_orphan && i < topic->partition_count(); ++i)
        set_cluster_wide(mirror_partition_key(topic->id, PartitionIndex(i)), std::nullopt);
    }
    Deleted result;
    result.name = topic->name;
    result.topic_id = topic->id;
    answer(std::move(result));
    decision_.records.emplace_back(protocol::RemoveTopicRecord{topic->id});
    // Tiered storage removes objects only on this evidence. The metadata can also lack a topic because it is an older copy.
    const ConfigMap& config = context_.image.topic_config(topic->name);
    if (config.contains("remote.storage.enable") || config.contains("remote.log.delete.on.disable")) {
      set_cluster_wide(std::string(kDeletedTopicPrefix) + topic->id.text(), std::to_string(context_.wall_ms));
      ++recorded_;
    }
  }
  Decision<protocol::DeleteTopicsResponse> take() && {
    if (recorded_ > 0) forget_oldest_deletions();
    return std::move(decision_);
  }

 private:
  void set_cluster_wide(std::string key, std::optional<std::string> value) {
    decision_.records.emplace_back(
        protocol::ConfigRecord{static_cast<int8_t>(ConfigResourceType::kBroker), "", std::move(key), std::move(value)});
  }
  void forget_oldest_deletions() {
    std::vector<std::pair<TimestampMs, std::string>> earlier;
    for (const auto& [key, value] : context_.image.config({ConfigResourceType::kBroker, ""})) {
      if (key.starts_with(kDeletedTopicPrefix)) earlier.emplace_back(std::strtoll(value.c_str(), nullptr, 10), key);
    }
    std::ranges::sort(earlier, std::greater());
    for (; !earlier.empty() && earlier.size() + recorded_ > kRecordedDeletionsMax; earlier.pop_back())
      set_cluster_wide(earlier.back().second, std::nullopt);
  }
  const Topic* find(const Asked& asked) const {
    if (!asked.topic_id.is_zero()) return context_.image.topic(asked.topic_id);
    return asked.name ? context_.image.topic(std::string_view(*asked.name)) : nullptr;
  }
  // The same text for the same topic, whether by name or by id.
  std::string meaning_of(const Asked& asked) const {
    if (const Topic* topic = find(asked)) return topic->id.text();
    return asked.topic_id.is_zero() ? "name " + asked.name.value_or("") : asked.topic_id.text();
  }
  // Named once by its name and once by its id, a topic is refused with both, as Kafka does.
  Deleted named_too_often(const Asked& asked) const {
    Deleted refused = not_deleted(asked, ErrorCode::kInvalidRequest, "duplicate topic in the request");
    const Topic* topic = find(asked);
    const std::string meaning = meaning_of(asked);
    if (topic != nullptr && meant_by_name_.contains(meaning) && meant_by_id_.contains(meaning)) {
      refused.name = topic->name;
      refused.topic_id = topic->id;
    }
    return refused;
  }
  void answer(Deleted result) { decision_.response.responses.push_back(std::move(result)); }

  const ControllerContext& context_;
  Mentions<std::string> mentions_;
  std::set<std::string> meant_by_name_;
  std::set<std::string> meant_by_id_;
  size_t recorded_ = 0;
  Decision<protocol::DeleteTopicsResponse> decision_;
};

}  // namespace

Decision<protocol::DeleteTopicsResponse> delete_topics(const ControllerContext& context,
                                                       const protocol::DeleteTopicsRequest& request) {
  const std::vector<Asked> asked = asked_topics(request);
  if (effective_broker_number(context.configs(), "delete.topic.enable") == 0) {
    Decision<protocol::DeleteTopicsResponse> refused;
    for (const Asked& topic : asked) {
      refused.response.responses.push_back(
          not_deleted(topic, ErrorCode::kTopicDeletionDisabled, "topic deletion is disabled (delete.topic.enable=false)"));
    }
    return refused;
  }
  Deleter deleter(context, asked);
  for (const Asked& topic : asked) deleter.add(topic);
  return std::move(deleter).take();
}

}  // namespace weir::metadata
