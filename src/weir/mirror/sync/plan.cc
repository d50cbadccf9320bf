#include "weir/mirror/sync/plan.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/admin/mirror_skips.h"
#include "weir/base/text.h"
#include "weir/base/weir_topics.h"
#include "weir/metadata/mirrors.h"

namespace weir::mirror {
namespace {

constexpr size_t kAbbreviatedNamesMax = 10;

// The topics for each option that is not copied.
struct SkippedOptions {
  std::map<std::string, std::vector<std::string>> local;
  std::map<std::string, std::vector<std::string>> unsupported;
};

// The overrides that give the local topic the source's effective values. Retention never depends on a broker's defaults.
TextMap mirrored_overrides(const metadata::ConfigContext& local, const SourceTopic& source, SkippedOptions& skipped) {
  TextMap values = source.config;
  if (const auto limit = values.extract("message.timestamp.difference.max.ms")) {  // before Kafka 3.6
    for (const char* const name : {"message.timestamp.before.max.ms", "message.timestamp.after.max.ms"}) {
      if (!values.contains(name) || values[name] == std::to_string(INT64_MAX)) values[name] = limit.mapped();
    }
  }
  TextMap overrides;
  for (auto& [name, value] : values) {
    const metadata::ConfigOption* const option = metadata::find_option(metadata::ConfigScope::kTopic, name);
    const bool is_set = source.overrides.contains(name);
    const bool is_retention = name.starts_with("retention.") || name == "cleanup.policy";
    if (is_retention && value.starts_with('-')) value = "-1";
    const bool differs = option != nullptr && metadata::effective_topic_value(local, {}, *option) != value;
    if ((!is_set && !is_retention && !differs) || name == "remote.storage.enable") continue;  // see follow_tiering()
    if (!metadata::is_mirrored_option(name))
      skipped.local[name].push_back(source.topic->name);
    else if (option == nullptr || !metadata::parse_value(*option, value))
      skipped.unsupported[fmt::format("{}={}", name, value)].push_back(source.topic->name);
    else
      overrides[name] = value;
  }
  return overrides;
}

TextMap stored_overrides(const metadata::MetadataImage& image, std::string_view topic) {
  TextMap overrides;
  for (const auto& [name, value] : image.topic_config(topic)) {
    if (metadata::is_mirrored_option(name)) overrides[name] = value;
  }
  return overrides;
}

MirrorTopic state_for_source(const SourceTopic& source) {
  MirrorTopic state;
  state.name = source.topic->name;
  state.source_id = source.topic->id;
  if (source.state) {
    state.source_generation = source.state->generation;
    if (!source.state->promotion_epochs.empty()) state.source_promotion_epoch = source.state->promotion_epochs.back();
  }
  return state;
}

bool is_copy_of(const MirrorTopic& state, const client::Topic& source) {
  return state.source_id.is_zero() || source.id.is_zero() || state.source_id == source.id;
}

std::string config_error_text(ErrorCode code) {
  if (code == ErrorCode::kUnsupportedVersion) return "the source does not support DescribeConfigs";
  if (code == ErrorCode::kTopicAuthorizationFailed) return "the source user lacks the permission DescribeConfigs on the topic";
  return fmt::format("cannot read the configuration on the source: {}", name_of(code));
}

std::string name_conflict_text(const metadata::Topic& local, const std::optional<MirrorTopic>& state, const SourceTopic& source) {
  if (state && state->is_read_only()) return fmt::format("the local topic belongs to mirror \"{}\"", state->mirror);
  if (local.id != source.topic->id) return std::string(admin::kUnrelatedLocalTopic);
  if (source.state && source.state->is_read_only()) return "it is a mirror of the local topic; promote it on the source first";
  return "the local topic has the same ID; attach it with weir mirror create --replace";
}

bool is_tiered(const SourceTopic& source) {
  const auto found = source.config.find("remote.storage.enable");
  return found != source.config.end() && found->second == "true";
}

class TopicPlanner {
 public:
  TopicPlanner(const metadata::ConfigContext& local, const MirrorDefinition& mirror, bool has_catalog)
      : local_(local), mirror_(mirror), filter_(mirror.topics), drops_sql_(mirror.copies_sql && has_catalog) {
    for (auto& [id, state] : metadata::topics_of_mirror(local.image, mirror.id)) {
      if (state.is_read_only())
        unseen_.insert(state.name);
      else
        promoted_.emplace(state.name, state);
    }
    if (mirror.copies_sql && !has_catalog)
      skip_topic(std::string(kSqlCatalogTopic), "the source has lost it, or its user is no longer a superuser");
    if (!mirror.is_failback && !drops_sql_) return;
    for (const auto& [name, topic] : local.image.topics_by_name) {
      if (exclusion_of(mirror, filter_, topic->name).empty() && !promoted_.contains(topic->name) &&
          metadata::check_not_mirrored(local.image, topic->id))
        only_local_.insert(topic->name);
    }
  }

  void add(const SourceTopic& source) {
    const std::string& name = source.topic->name;
    const metadata::Topic* const topic = local_.image.topic(name);
    const auto state = topic == nullptr ? std::nullopt : metadata::find_mirror_topic(local_.image, topic->id);
    const bool is_writable = only_local_.erase(name) > 0;
    if (unseen_.erase(name) > 0 && state) return update(*topic, *state, source);
    const auto [first, last] = promoted_.equal_range(name);
    if (std::any_of(first, last, [&](const auto& one) { return is_copy_of(one.second, *source.topic); })) return;
    if (const std::string_view reason = exclusion_of(mirror_, filter_, name); !reason.empty())
      return plan_.findings.skipped.push_back({"topic", name, std::string(reason)});
    if (topic != nullptr) {
      if (is_writable && topic->id != source.topic->id && drop_sql_topic(*topic)) return skip_topic(name, std::string(kReplaced));
      // Two clusters can mirror different topics of each other.
      const bool is_original = topic->id == source.topic->id && source.state && source.state->is_read_only();
      return plan_.findings.skipped.push_back({"topic", name, name_conflict_text(*topic, state, source), true, !is_original});
    }
    const bool is_unknowable = source.config_error == ErrorCode::kUnsupportedVersion;
    if (source.config_error != ErrorCode::kNone && !is_unknowable)
      return skip_topic(name, config_error_text(source.config_error));
    if (is_unknowable) skip("config", name, config_error_text(source.config_error));
    plan_.copied.push_back(source.topic);
    // The default retention of this cluster could delete records that the source keeps.
    const TextMap overrides =
        is_unknowable ? TextMap{{"retention.bytes", "-1"}, {"retention.ms", "-1"}} : mirrored_overrides(local_, source, options_);
    const auto partitions = static_cast<int32_t>(source.topic->partitions.size());
    change(state_for_source(source), partitions, overrides);
    follow_tiering(source, state_for_source(source), overrides);
  }

  SyncPlan finish(const std::set<std::string>& deleted) && {
    for (const auto& [name, topics] : options_.local)
      plan_.findings.skipped.push_back({"config", name, "each cluster has its own value; topics: " + abbreviated(topics)});
    for (const auto& [name, topics] : options_.unsupported)
      skip("config", name, "Weir does not support it; topics: " + abbreviated(topics));
    if (!untiered_.empty()) {
      skip("config", "remote.storage.enable",
           "this cluster has no tiered storage (weir.tier.url), so its disks must hold all records of " + abbreviated(untiered_));
    }
    std::erase_if(only_local_, [&](const std::string& name) { return drop_sql_topic(*local_.image.topic(name)); });
    if (mirror_.is_failback && !only_local_.empty()) {
      plan_.findings.warnings.push_back(
          fmt::format("only this cluster has {}: deleted on the source, never copied to it, or hidden from its user; such topics "
                      "stay writable, so delete them or exclude them with --topics",
                      abbreviated({only_local_.begin(), only_local_.end()})));
    }
    if (unseen_.empty() && plan_.copied.empty() && promoted_.empty()) {
      plan_.findings.warnings.emplace_back(
          "no topic is mirrored; check --topics, and that the source user has the permissions Read and DescribeConfigs on "
          "topics");
    }
    report_unseen(deleted);
    return std::move(plan_);
  }

 private:
  static constexpr std::string_view kReplaced = "the source has another topic with this name, which replaces the local one";

  void skip(std::string kind, std::string name, std::string reason) {
    plan_.findings.skipped.push_back({std::move(kind), std::move(name), std::move(reason), true});
  }
  void skip_topic(std::string name, std::string reason) {
    plan_.findings.skipped.push_back({"topic", std::move(name), std::move(reason), true, true});
  }

  void report_unseen(const std::set<std::string>& deleted) {
    std::vector<std::string> orphans;
    std::vector<std::string> hidden;
    for (const std::string& name : unseen_) {
      const metadata::Topic& topic = *local_.image.topic(name);
      const MirrorTopic state = metadata::find_mirror_topic(local_.image, topic.id).value_or(MirrorTopic());
      const bool is_deleted = state.is_orphaned || (deleted.contains(name) && state.phase == MirrorPhase::kMirroring);
      if (is_deleted && drop_sql_topic(topic)) continue;
      if (is_deleted) orphan(topic, state);
      (is_deleted ? orphans : hidden).push_back(name);
    }
    if (!orphans.empty()) {
      plan_.findings.warnings.push_back(
          fmt::format("the source has deleted {}; local retention applies to such a copy, and weir topic delete removes it",
                      abbreviated(orphans)));
    }
    if (!hidden.empty()) {
      plan_.findings.warnings.push_back(
          fmt::format("the source no longer lists {}: deleted, or the source user lacks the permission Read; the copy is kept",
                      abbreviated(hidden)));
    }
  }

  // Returns false for a topic that must be kept.
  bool drop_sql_topic(const metadata::Topic& topic) {
    if (!drops_sql_ || !metadata::is_mirrored_sql_topic(topic.name)) return false;
    MirrorTopic& dropped =
        plan_.changes.emplace_back(change_of(mirror_, metadata::MirrorChange::Kind::kDropSqlTopic)).topics.emplace_back();
    dropped.name = topic.name;
    dropped.source_id = topic.id;
    return true;
  }

  void orphan(const metadata::Topic& topic, MirrorTopic state) {
    if (state.phase != MirrorPhase::kMirroring || std::exchange(state.is_orphaned, true)) return;
    change(std::move(state), topic.partition_count(), stored_overrides(local_.image, topic.name));
  }

  void update(const metadata::Topic& topic, const MirrorTopic& state, const SourceTopic& source) {
    const auto partitions = static_cast<int32_t>(source.topic->partitions.size());
    if (!is_copy_of(state, *source.topic)) {
      if (drop_sql_topic(topic)) return skip_topic(topic.name, std::string(kReplaced));
      orphan(topic, state);
      return skip_topic(topic.name, "it was deleted and created again on the source; to mirror the new topic, delete the copy");
    }
    if (partitions < topic.partition_count()) {
      return skip_topic(topic.name,
                        "it has fewer partitions on the source; to mirror it again, promote the copy with --force and delete it");
    }
    plan_.copied.push_back(source.topic);
    if (state.phase != MirrorPhase::kMirroring) return;
    const bool has_config = source.config_error == ErrorCode::kNone;
    const TextMap stored = stored_overrides(local_.image, topic.name);
    MirrorTopic wanted = has_config ? state_for_source(source) : state;
    wanted.is_orphaned = false;
    // Separate changes, so that new partitions are copied even if this cluster rejects the configuration.
    if (partitions > topic.partition_count() || wanted.source_generation != state.source_generation || state.is_orphaned)
      change(wanted, partitions, stored);
    if (!has_config) return skip("config", topic.name, config_error_text(source.config_error));
    const TextMap overrides = mirrored_overrides(local_, source, options_);
    if (overrides != stored) change(wanted, partitions, overrides);
    follow_tiering(source, wanted, overrides);
  }

  // The copy has the retention of a tiered topic, which local disks may not hold. An option that is set here takes precedence.
  void follow_tiering(const SourceTopic& source, const MirrorTopic& state, TextMap overrides) {
    if (!is_tiered(source) || local_.image.topic_config(state.name).contains("remote.storage.enable")) return;
    const auto url = local_.fixed.find("weir.tier.url");
    if (url == local_.fixed.end() || trim(url->second).empty()) return untiered_.push_back(state.name);
    for (const char* const name : {"remote.storage.enable", "local.retention.ms", "local.retention.bytes"}) {
      if (const auto value = source.config.find(name); value != source.config.end() && value->second != "-2")
        overrides.insert(*value);
    }
    change(state, static_cast<int32_t>(source.topic->partitions.size()), std::move(overrides));
  }

  void change(MirrorTopic state, int32_t partitions, TextMap overrides) {
    metadata::MirrorChange& one = plan_.changes.emplace_back(change_of(mirror_, metadata::MirrorChange::Kind::kSyncTopic));
    one.topics.push_back(std::move(state));
    one.partitions = partitions;
    one.config = std::move(overrides);
  }

  const metadata::ConfigContext& local_;
  const MirrorDefinition& mirror_;
  const NameFilter filter_;
  const bool drops_sql_;              // never while the source lacks its catalog, because the copy may be the last one
  std::set<std::string> unseen_;      // read-only topics
  std::set<std::string> only_local_;  // writable topics that the mirror selects
  std::multimap<std::string, MirrorTopic> promoted_;
  std::vector<std::string> untiered_;
  SkippedOptions options_;
  SyncPlan plan_;
};

}  // namespace

metadata::MirrorChange change_of(const MirrorDefinition& mirror, metadata::MirrorChange::Kind kind) {
  using enum metadata::MirrorChange::Kind;
  return {.kind = kind,
          .mirror = mirror.name,
          .mirror_id = mirror.id,
          .definition = kind == kCreate || kind == kUpdate ? mirror : MirrorDefinition()};
}

std::string abbreviated(const std::vector<std::string>& names) {
  std::string text;
  for (size_t i = 0; i < std::min(names.size(), kAbbreviatedNamesMax); ++i) text.append(i == 0 ? "" : ", ").append(names[i]);
  return names.size() > kAbbreviatedNamesMax ? fmt::format("{} and {} more", text, names.size() - kAbbreviatedNamesMax) : text;
}

std::string_view exclusion_of(const MirrorDefinition& mirror, const NameFilter& filter, std::string_view topic) {
  if (mirror.copies_sql && metadata::is_mirrored_sql_topic(topic)) return "";
  if (!topic_rules(topic).can_be_mirrored) return "it is internal to the source cluster";
  if (mirror.topics.empty() && topic.starts_with("__")) return "names that begin with __ need --topics";
  if (topic == kSchemasTopic && !mirror.registry.empty()) return "schemas are imported from --registry";
  return filter.matches(topic) ? "" : "it does not match --topics";
}

SyncPlan plan_topics(const metadata::ConfigContext& local, const MirrorDefinition& mirror, const std::vector<SourceTopic>& source,
                     const std::set<std::string>& deleted) {
  const auto is_catalog = [](const SourceTopic& one) { return one.topic->name == kSqlCatalogTopic; };
  TopicPlanner planner(local, mirror, std::ranges::any_of(source, is_catalog));
  for (const SourceTopic& topic : source) planner.add(topic);
  return std::move(planner).finish(deleted);
}

Result<std::vector<MirrorTopic>> plan_attachments(const metadata::MetadataImage& image, const MirrorDefinition& mirror,
                                                  const std::vector<SourceTopic>& source, bool may_truncate) {
  const NameFilter filter(mirror.topics);
  std::vector<MirrorTopic> attached;
  std::vector<std::string> newer;
  for (const SourceTopic& one : source) {
    const metadata::Topic* const topic = image.topic(one.topic->name);
    if (topic == nullptr || topic->id != one.topic->id || !exclusion_of(mirror, filter, topic->name).empty()) continue;
    const std::optional<MirrorTopic> state = metadata::find_mirror_topic(image, topic->id);
    if (state && (state->is_read_only() || state->mirror_id == mirror.id)) continue;
    const auto refuse = [&](std::string_view reason) {
      return fail(ErrorCode::kPolicyViolation, fmt::format("cannot attach the local topic \"{}\": {}", topic->name, reason));
    };
    if (one.config_error != ErrorCode::kNone) return refuse(config_error_text(one.config_error));
    const MirrorTopic wanted = state_for_source(one);
    const int64_t generation = state ? state->generation : 0;
    // In a cycle of mirrors, no copy would be writable.
    if (one.state && one.state->is_read_only() &&
        (wanted.source_generation == generation || one.state->phase == MirrorPhase::kAttached))
      continue;
    if (topic->partition_count() > std::ssize(one.topic->partitions))
      return refuse("it has more partitions than the source; add them there, or exclude it with --topics");
    if (wanted.source_generation <= generation) newer.push_back(topic->name);
    attached.push_back(wanted);
  }
  if (newer.empty() || may_truncate) return attached;
  return fail(
      ErrorCode::kPolicyViolation,
      fmt::format("this cluster has the current copy of {}, which clients may be using; exclude such topics with --topics, "
                  "or use --truncate to make them read-only and remove the records that the source lacks",
                  abbreviated(newer)));
}

std::vector<admin::MirrorSkip> permanent_skips(const MirrorDefinition& mirror) {
  std::vector<admin::MirrorSkip> skipped;
  if (!mirror.copies_acls)
    skipped.push_back({"acl", mirror.is_failback ? "new permissions" : "all", "the mirror was created without --acls"});
  skipped.push_back({"other", "users and delegation tokens", "their secrets cannot be read"});
  skipped.push_back({"other", "quotas and broker options", "each cluster has its own"});
  skipped.push_back({"other", "group configurations", "set options such as timeouts and dead-letter topics here too"});
  skipped.push_back({"other", "replication factors", "topics get this cluster's default"});
  skipped.push_back({"other", "transactional IDs", "producers initialize them again"});
  if (!mirror.copies_sql)
    skipped.push_back({"other", "SQL objects", "their topics are copied, but their definitions and state only with --sql"});
  return skipped;
}

}  // namespace weir::mirror
