#include "weir/metadata/controller/mirror_changes.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/topic_name.h"
#include "weir/base/weir_topics.h"
#include "weir/metadata/controller/config_checks.h"
#include "weir/metadata/controller/configs.h"
#include "weir/metadata/controller/draft.h"
#include "weir/metadata/controller/request_decisions.h"
#include "weir/metadata/controller/topics.h"
#include "weir/metadata/mirrors.h"
#include "weir/metadata/removed_users.h"
#include "weir/protocol/weir/tier_state.h"

namespace weir::metadata {
namespace {

bool is_phase_transition(MirrorPhase from, MirrorPhase to) {
  using enum MirrorPhase;
  switch (to) {
    case kTruncating: return from == kAttached || from == kMirroring;
    case kMirroring: return from == kAttached || from == kTruncating;
    case kStopping: return from == kMirroring || from == kTruncating;
    case kPromoted: return from == kStopping;
    default: return false;
  }
}

class MirrorEditor {
 public:
  MirrorEditor(const ControllerContext& context, const MirrorChange& change) : change_(change), draft_(context) {}

  Result<std::vector<MetadataRecord>> decide() && {
    WEIR_CHECK(apply());
    if (draft_.size() > kRecordsPerChangeMax)
      return fail(ErrorCode::kPolicyViolation, "too many partitions for one change; select fewer topics");
    return std::move(draft_).take();
  }

 private:
  const MetadataImage& image() const { return draft_.image(); }
  const ConfigMap& entries() const { return image().config({ConfigResourceType::kBroker, ""}); }
  static std::string key_of(std::string_view prefix, Uuid id) { return std::string(prefix) + id.text(); }
  static std::unexpected<Error> outdated(std::string_view topic) {
    return fail(ErrorCode::kInvalidUpdateVersion, fmt::format("topic \"{}\" has changed in the meantime; try again", topic));
  }

  Result<void> apply() {
    using enum MirrorChange::Kind;
    if (change_.kind == kSavePartitions) return save_partitions();
    const std::optional<MirrorDefinition> stored = find_mirror(image(), change_.mirror);
    const bool exists = stored && stored->id == change_.mirror_id;
    if (change_.kind == kCreate) {
      if (exists) return {};
      if (stored) return fail(ErrorCode::kDuplicateResource, fmt::format("mirror \"{}\" already exists", change_.mirror));
      return define();
    }
    if (change_.kind == kDelete) return exists ? remove() : Result<void>();
    if (!exists) return fail(ErrorCode::kResourceNotFound, fmt::format("mirror \"{}\" does not exist", change_.mirror));
    if (change_.kind == kSetPhase) return set_phase();
    if (change_.kind == kSaveFindings) return save_findings();
    if (stored->is_promoted && !change_.definition.is_promoted)
      return fail(ErrorCode::kPolicyViolation,
                  fmt::format("mirror \"{}\" has been promoted; it can only be deleted", change_.mirror));
    if (change_.kind == kUpdate) return define();
    if (change_.kind == kSyncAcls) return sync_acls(stored->copies_sql);
    if (change_.kind == kSyncTopic && change_.topics.size() == 1) return sync_topic(change_.topics.front());
    if (change_.kind == kDropSqlTopic && change_.topics.size() == 1 && stored->copies_sql)
      return drop_sql_topic(change_.topics.front());
    return fail(ErrorCode::kInvalidRequest, "unknown change of a mirror");
  }

  void set(const ConfigResource& resource, std::string key, std::optional<std::string> value) {
    const std::string* const old = image().config(resource).find(key);
    if (old == nullptr ? !value : value == *old) return;
    draft_.add(protocol::ConfigRecord{static_cast<int8_t>(resource.type), resource.name, std::move(key), std::move(value)});
  }
  void set_state(std::string key, std::optional<std::string> value) {
    set({ConfigResourceType::kBroker, ""}, std::move(key), std::move(value));
  }

  // A PartitionChangeRecord could only add 1.
  void set_epoch(Uuid id, PartitionIndex index, LeaderEpoch epoch) {
    protocol::PartitionRecord record = partition_record_of(image(), id, index);
    record.leader_epoch = epoch;
    ++record.partition_epoch;
    draft_.add(std::move(record));
  }

  LeaderEpoch raise_epochs(Uuid id) {
    const Topic topic = *image().topic(id);
    LeaderEpoch epoch{0};
    for (const auto& [index, partition] : topic.partitions) epoch = std::max(epoch, partition->leader_epoch.next());
    for (const auto& [index, partition] : topic.partitions) set_epoch(id, index, epoch);
    return epoch;
  }

  void forget_partitions(Uuid id) {
    for (int32_t i = 0; i < image().topic(id)->partition_count(); ++i)
      set_state(mirror_partition_key(id, PartitionIndex(i)), std::nullopt);
  }

  void store(Uuid id, MirrorTopic state) {
    state.mirror = change_.mirror;
    state.mirror_id = change_.mirror_id;
    set_state(key_of(kMirrorTopicPrefix, id), state.encode());
  }

  Result<void> define() {
    const MirrorDefinition& definition = change_.definition;
    if (!is_topic_name(definition.name) || definition.name != change_.mirror || definition.id != change_.mirror_id)
      return fail(ErrorCode::kInvalidRequest, "invalid definition of a mirror");
    std::string text = definition.encode();
    if (text.size() > kMirrorValueBytesMax) {
      return fail(ErrorCode::kInvalidConfig,
                  fmt::format("the definition exceeds {} bytes; put certificates into files", kMirrorValueBytesMax));
    }
    if (const Result<void> supported = check_mirror_support(image(), {}); !supported)
      return fail(ErrorCode::kPolicyViolation, supported.error().message());
    set_state(std::string(kMirrorDefinitionPrefix) + definition.name, std::move(text));
    for (const MirrorTopic& topic : change_.topics) WEIR_CHECK(attach(topic));
    adopt_acls();
    return {};
  }

  void adopt_acls() {
    for (const Uuid id : change_.adopted_acls) {
      if (image().acls.contains(id)) set_state(key_of(kMirrorAclPrefix, id), change_.mirror_id.text());
    }
  }

  Result<void> attach(MirrorTopic state) {
    const Uuid id = state.source_id;
    if (image().topic(id) == nullptr || image().topic(id)->name != state.name) return outdated(state.name);
    const std::optional<MirrorTopic> old = find_mirror_topic(image(), id);
    if (old && old->mirror_id == change_.mirror_id) return {};
    WEIR_CHECK(check_not_mirrored(image(), id));
    state.promotion_epochs = old ? old->promotion_epochs : std::vector<LeaderEpoch>();
    state.generation = old ? old->generation : 0;
    state.phase = MirrorPhase::kAttached;
    state.phase_epoch = raise_epochs(id);
    store(id, std::move(state));
    return {};
  }

  Result<void> remove() {
    for (auto& [id, state] : topics_of_mirror(image(), change_.mirror_id)) {
      const bool exists = image().topic(id) != nullptr;
      if (exists && state.phase == MirrorPhase::kAttached) {
        state.phase = MirrorPhase::kPromoted;
        state.phase_epoch = raise_epochs(id);
        forget_partitions(id);
      } else if (exists && state.is_read_only()) {
        return fail(ErrorCode::kPolicyViolation,
                    fmt::format("mirror \"{0}\" still has read-only topics, such as \"{1}\"; run weir mirror promote {0} first",
                                change_.mirror, state.name));
      }
      const bool is_needed = exists && !state.promotion_epochs.empty();
      set_state(key_of(kMirrorTopicPrefix, id), is_needed ? std::optional(state.encode()) : std::nullopt);
    }
    set_state(std::string(kMirrorDefinitionPrefix) + change_.mirror, std::nullopt);
    // Entries that do not fit the batch remain, without effect.
    const ConfigMap before = entries();
    for (const auto& [key, value] : before) {
      const bool is_mark = key.starts_with(kMirrorAclPrefix) && value == change_.mirror_id.text();
      if ((is_mark || key.starts_with(key_of(kMirrorFindingsPrefix, change_.mirror_id))) && draft_.size() < kRecordsPerChangeMax)
        set_state(key, std::nullopt);
    }
    return {};
  }

  Result<std::pair<Uuid, MirrorTopic>> own_topic(std::string_view name) const {
    const Topic* const topic = image().topic(name);
    std::optional<MirrorTopic> state = topic == nullptr ? std::nullopt : find_mirror_topic(image(), topic->id);
    if (!state || state->mirror_id != change_.mirror_id) return outdated(name);
    return std::pair(topic->id, std::move(*state));
  }

  Result<void> set_phase() {
    for (const MirrorTopic& seen : change_.topics) {
      WEIR_TRY(auto found, own_topic(seen.name));
      auto& [id, state] = found;
      if (state.phase == change_.phase) continue;
      if (state.phase_epoch != seen.phase_epoch || !is_phase_transition(state.phase, change_.phase)) return outdated(seen.name);
      state.phase = change_.phase;
      if (state.phase == MirrorPhase::kStopping) state.is_clean = seen.is_clean;
      state.phase_epoch = raise_epochs(id);
      state.generation = state.source_generation;
      if (state.phase == MirrorPhase::kPromoted) {
        state.promotion_epochs.push_back(state.phase_epoch);
        ++state.generation;
        forget_partitions(id);
      }
      store(id, state);
    }
    return {};
  }

  Result<void> sync_topic(const MirrorTopic& wanted) {
    if (change_.partitions < 1 || change_.partitions > kMirrorPartitionsMax)
      return fail(ErrorCode::kInvalidPartitions,
                  fmt::format("a mirrored topic must have 1 to {} partitions", kMirrorPartitionsMax));
    if (image().topic(wanted.name) == nullptr) WEIR_CHECK(create_topic(wanted));
    WEIR_TRY(auto found, own_topic(wanted.name));
    auto& [id, state] = found;
    if (state.phase != MirrorPhase::kMirroring) return outdated(wanted.name);
    state.generation = state.source_generation = wanted.source_generation;
    // The new epoch makes the replicas apply the other retention.
    if (std::exchange(state.is_orphaned, wanted.is_orphaned) != wanted.is_orphaned) raise_epochs(id);
    store(id, state);
    if (change_.partitions > image().topic(id)->partition_count()) {
      protocol::CreatePartitionsRequest::CreatePartitionsTopic growth;
      growth.name = wanted.name;
      growth.count = change_.partitions;
      growth.assignments.reset();
      WEIR_TRY(std::vector<MetadataRecord> records, added_partitions(draft_.context(), growth));
      for (MetadataRecord& record : records) {
        std::get<protocol::PartitionRecord>(record.value).leader_epoch = state.phase_epoch;
        draft_.add(std::move(record));
      }
    }
    return configure({ConfigResourceType::kTopic, wanted.name});
  }

  Result<void> drop_sql_topic(const MirrorTopic& seen) {
    const Uuid id = seen.source_id;
    if (image().topic(id) == nullptr) return {};
    const std::optional<MirrorTopic> state = find_mirror_topic(image(), id);
    const bool is_in_use =
        state && state->is_read_only() && (state->mirror_id != change_.mirror_id || state->phase != MirrorPhase::kMirroring);
    if (is_in_use || !is_mirrored_sql_topic(image().topic(id)->name)) return outdated(seen.name);
    forget_partitions(id);
    set_state(key_of(kMirrorTopicPrefix, id), std::nullopt);
    draft_.add(protocol::RemoveTopicRecord{id});
    return {};
  }

  Result<void> create_topic(const MirrorTopic& wanted) {
    protocol::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = wanted.name;
    topic.num_partitions = change_.partitions;
    topic.replication_factor = -1;
    // As in chain/log_topic.cc. InternalReplicas adds the replicas, and raises the minimum once three are in sync.
    if (is_sql_log_topic(wanted.name)) {
      topic.configs.push_back({.name = "unclean.leader.election.enable", .value = "false"});
      topic.configs.push_back({.name = "min.insync.replicas", .value = "1"});
    }
    auto decision = create_topics(draft_.context(), request);
    const auto& result = decision.response.topics.front();
    if (result.error_code != ErrorCode::kNone) return fail(result.error_code, result.error_message.value_or(""));
    // Tiered storage removes the objects of a deleted topic by its ID.
    const bool keeps_id = wanted.source_id > kMetadataTopicId && image().topic(wanted.source_id) == nullptr &&
                          !entries().contains(key_of(kDeletedTopicPrefix, wanted.source_id));
    const Uuid id = keeps_id ? wanted.source_id : result.topic_id;
    for (MetadataRecord& record : decision.records) {
      if (auto* const created = std::get_if<protocol::TopicRecord>(&record.value)) created->topic_id = id;
      if (auto* const partition = std::get_if<protocol::PartitionRecord>(&record.value)) partition->topic_id = id;
      draft_.add(std::move(record));
    }
    MirrorTopic state;
    state.name = wanted.name;
    state.source_id = wanted.source_id;
    store(id, std::move(state));
    return {};
  }

  // The options of tiered storage are local, but must not keep the topic from following a shorter retention of the source.
  void fit_tier_options(const ConfigResource& resource) {
    const auto number = [&](const std::string& name) {
      return effective_topic_number(draft_.context().configs(), image().config(resource), name);
    };
    if (!image().config(resource).contains("remote.storage.enable") || number("remote.storage.enable") == 0) return;
    for (const std::string unit : {"ms", "bytes"}) {
      const int64_t total = number("retention." + unit);
      const int64_t local = number("local.retention." + unit);  // -1: unlimited; -2: the same as the total
      const bool exceeds = total >= 0 && (local == -1 || local > total);
      if (local != -2 && local != total && (exceeds || number("remote.log.copy.disable") != 0))
        set(resource, "local.retention." + unit, std::to_string(total));
      if (total >= 0 && number("remote.copy.lag." + unit) > total)
        set(resource, "remote.copy.lag." + unit, std::to_string(total));
    }
  }

  Result<void> configure(const ConfigResource& resource) {
    const size_t earlier_records = draft_.size();
    const ConfigMap before = image().config(resource);
    for (const auto& [name, value] : before) {
      if (is_mirrored_option(name) && !change_.config.contains(name)) set(resource, name, std::nullopt);
    }
    for (const auto& [name, value] : change_.config) {
      if (is_mirrored_option(name) || !before.contains(name)) set(resource, name, value);
    }
    if (draft_.size() == earlier_records) return {};
    fit_tier_options(resource);
    WEIR_CHECK(check_topic_overrides(draft_.context(), image().config(resource)));
    return check_tier_configs(draft_.context().configs(), resource, image().config(resource));
  }

  // An equal ACL that already exists is marked only if `adopts` is set. Otherwise the mirror removes only its own ACLs.
  Result<void> sync_acls(bool adopts) {
    adopt_acls();
    const std::map<Uuid, Acl> own = acls_of_mirror(image(), change_.mirror_id);
    std::set<Uuid> removed;
    for (const Uuid id : change_.removed_acls) {
      if ((adopts || own.contains(id)) && image().acls.contains(id)) removed.insert(id);
    }
    std::vector<MetadataRecord> marks;
    note_acls_removed(image(), removed, marks);
    for (const std::string& user : change_.removed_users) {
      if (std::optional<MetadataRecord> mark = removal_mark(image(), user)) marks.push_back(std::move(*mark));
    }
    for (MetadataRecord& mark : marks) draft_.add(std::move(mark));
    for (const MirroredUser& user : change_.users)
      set_state(user.key(), user.is_needed() ? std::optional(user.encode()) : std::nullopt);
    for (const Uuid id : removed) {
      draft_.add(protocol::RemoveAccessControlEntryRecord{.id = id});
      set_state(key_of(kMirrorAclPrefix, id), std::nullopt);
    }
    for (const auto& [id, acl] : image().acls) {
      if (adopts && std::ranges::count(change_.added_acls, acl) > 0)
        set_state(key_of(kMirrorAclPrefix, id), change_.mirror_id.text());
    }
    protocol::CreateAclsRequest request;
    for (const Acl& acl : change_.added_acls) {
      request.creations.push_back(
          {acl.resource_type, acl.resource_name, acl.pattern_type, acl.principal, acl.host, acl.operation, acl.permission_type});
    }
    auto decision = create_acls(draft_.context(), request);
    for (const auto& result : decision.response.results) {
      if (result.error_code != ErrorCode::kNone) return fail(result.error_code, result.error_message.value_or(""));
    }
    for (MetadataRecord& record : decision.records) {
      if (const auto* const acl = record.as<protocol::AccessControlEntryRecord>())
        set_state(key_of(kMirrorAclPrefix, acl->id), change_.mirror_id.text());
      draft_.add(std::move(record));
    }
    return {};
  }

  Result<void> save_findings() {
    for (const auto& [part, text] : change_.config) {
      if (part.size() + text.size() > kMirrorValueBytesMax) return fail(ErrorCode::kInvalidRequest, "the state is too large");
      set_state(key_of(kMirrorFindingsPrefix, change_.mirror_id) + "." + part, text.empty() ? std::nullopt : std::optional(text));
    }
    return {};
  }

  Result<void> save_partitions() {
    for (const MirrorPartitionUpdate& update : change_.updates) {
      if (update.value.size() > kMirrorValueBytesMax) return fail(ErrorCode::kInvalidRequest, "the state is too large");
      const Partition* const partition = image().partition(update.topic_id, update.index);
      const bool is_current = partition != nullptr && partition->leader_epoch == update.leader_epoch;
      if (!is_current || check_not_mirrored(image(), update.topic_id)) continue;
      set_state(mirror_partition_key(update.topic_id, update.index), update.value);
      if (update.bumps_epoch) set_epoch(update.topic_id, update.index, update.leader_epoch.next());
    }
    return {};
  }

  const MirrorChange& change_;
  Draft draft_;
};

}  // namespace

Result<std::vector<MetadataRecord>> decide_mirror_change(const ControllerContext& context, const MirrorChange& change) {
  return MirrorEditor(context, change).decide();
}

Decision<protocol::IncrementalAlterConfigsResponse> change_mirrors(const ControllerContext& context,
                                                                   const protocol::IncrementalAlterConfigsRequest& request) {
  Decision<protocol::IncrementalAlterConfigsResponse> decision;
  Draft draft(context);
  for (const auto& resource : request.resources) {
    auto records = decide_mirror_change(draft.context(), MirrorChange::decode(mirror_message_of(resource.configs)));
    if (records && draft.size() + records->size() > kRecordsPerChangeMax) break;
    auto& result = decision.response.responses.emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    if (!records) {
      set_error(result, records.error());
      continue;
    }
    for (MetadataRecord& record : *records) draft.add(std::move(record));
    result.error_message = std::to_string((draft.size() == 0 ? context.image.offset : draft.next_offset().prev()).value());
  }
  if (!request.validate_only) decision.records = std::move(draft).take();
  return decision;
}

}  // namespace weir::metadata
