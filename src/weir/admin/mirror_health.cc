#include "weir/admin/checks.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/admin/mirror_skips.h"
#include "weir/admin/partitions.h"
#include "weir/base/amounts.h"
#include "weir/codec/json_writer.h"

namespace weir::admin {
namespace {

void check_one_mirror(const MirrorStatus& mirror, Findings& findings) {
  const std::string& name = mirror.definition.name;
  const std::string about = "mirror " + name;
  const std::string see_status = "see weir mirror status " + name;
  const std::string_view state = mirror.state();
  const auto warn = [&](std::string what, std::string advice) {
    findings.push_back({Severity::kWarning, about, std::move(what), std::move(advice)});
  };
  const std::optional<int64_t> lag = mirror.lag();
  std::vector<std::string> skipped;
  std::vector<std::string> incomplete;
  for (const MirrorSkip& skip : mirror.skipped) {
    if (skip.kind == kMissingRecords)
      incomplete.push_back(skip.name);
    else if (skip.needs_attention)
      skipped.push_back(skip.kind + " " + skip.name);
  }
  if (!incomplete.empty()) warn("has promoted an incomplete copy of " + some_names(incomplete), see_status);
  if (state == "promoted") {
    findings.push_back({Severity::kOk, about, "promoted"});
    return;
  }
  if (std::string error = mirror.last_error(); !error.empty()) {
    findings.push_back({Severity::kError, about, std::move(error), see_status});
  } else if (state == "paused") {
    warn("paused; the source may delete records before they are copied", "run weir mirror resume " + name);
  } else if (state == "comparing") {
    warn("its topics are read-only, but copying has not begun", see_status);
  } else if (!lag) {
    findings.push_back(not_checked(about, "its lag is not known", see_status));
  } else if (*lag >= kMirrorLagWarned) {
    warn("lags by " + counted(static_cast<uint64_t>(*lag), "offset"),
         "if the lag does not fall, check the network and the mirror's throttle");
  } else {
    findings.push_back({Severity::kOk, about, fmt::format("{} from {}, lag {}", state, mirror.definition.bootstrap, *lag)});
  }
  if (const std::vector<std::string> warnings = mirror_warnings(mirror); !warnings.empty())
    warn(warnings.front() + (warnings.size() > 1 ? fmt::format(" (and {} more)", warnings.size() - 1) : ""), see_status);
  if (!skipped.empty()) warn("does not copy " + some_names(skipped), see_status);
}

}  // namespace

Task<Result<std::vector<MirrorStatus>>> read_mirrors_to_check(client::Cluster* cluster, std::map<BrokerId, Options> brokers) {
  const auto is_apache = [](const auto& broker) { return !broker.second.empty() && !broker.second.contains("weir.shards"); };
  if (std::ranges::any_of(brokers, is_apache)) co_return std::vector<MirrorStatus>();
  co_return co_await describe_mirrors(*cluster, "", within(*cluster, 2 * kRequestTimeout));
}

void check_mirrors(const Result<std::vector<MirrorStatus>>& mirrors, Findings& findings) {
  if (mirrors) {
    for (const MirrorStatus& mirror : *mirrors) check_one_mirror(mirror, findings);
  } else if (mirrors.error().code() != ErrorCode::kClusterAuthorizationFailed) {  // which the check of the quorum reports
    findings.push_back(not_checked("mirrors", "cannot read their status: " + reason_of(mirrors.error())));
  }
}

std::vector<std::string> mirror_warnings(const MirrorStatus& mirror) {
  std::vector<std::string> warnings = mirror.warnings;
  for (const MirrorTopicStatus& topic : mirror.topics) {
    for (const MirrorPartitionStatus& one : topic.partitions) {
      if (!one.warning.empty()) warnings.push_back(fmt::format("{}-{}: {}", topic.name, one.partition.value(), one.warning));
    }
  }
  return warnings;
}

std::string_view mirror_partition_state(const MirrorStatus& mirror, const MirrorTopicStatus& topic,
                                        const MirrorPartitionStatus& partition) {
  if (partition.is_failed) return "failed";
  if (!partition.error.empty()) return "retrying";
  if (topic.is_orphaned && topic.phase == MirrorPhase::kMirroring) return "orphaned";
  return mirror.definition.is_paused && topic.phase == MirrorPhase::kMirroring ? "paused" : phase_name(topic.phase);
}

std::string_view mirror_topic_state(const MirrorStatus& mirror, const MirrorTopicStatus& topic) {
  const auto severity = [](const MirrorPartitionStatus& one) { return std::pair(one.is_failed, !one.error.empty()); };
  const auto worst = std::ranges::max_element(topic.partitions, {}, severity);
  return worst == topic.partitions.end() ? phase_name(topic.phase) : mirror_partition_state(mirror, topic, *worst);
}

std::string mirror_json(const MirrorStatus& mirror, bool with_partitions) {
  const auto text = [](const std::string& value) { return value.empty() ? std::nullopt : std::optional(value); };
  const auto known = [](int64_t value) { return value < 0 ? std::nullopt : std::optional(value); };
  const MirrorDefinition& definition = mirror.definition;
  codec::JsonWriter json;
  json.begin_object().field("name", definition.name).field("source", definition.bootstrap).field("state", mirror.state());
  json.field("lag", mirror.lag()).field("error", text(mirror.last_error())).field("synced_at", known(mirror.synced_at));
  json.field("groups", mirror.groups).field("acls", mirror.acls).key("options").begin_object();
  json.field("topics", text(definition.topics)).field("groups", text(definition.groups)).field("acls", definition.copies_acls);
  json.field("registry", text(definition.registry)).field("throttle", definition.throttle_bytes);
  json.field("sql", definition.copies_sql).end_object();
  json.key("warnings").array(mirror_warnings(mirror)).key("skipped").begin_array();
  for (const MirrorSkip& skip : mirror.skipped) {
    json.begin_object().field("kind", skip.kind).field("name", skip.name).field("reason", skip.reason);
    json.field("needs_attention", skip.needs_attention).end_object();
  }
  json.end_array().key("topics").begin_array();
  for (const MirrorTopicStatus& topic : mirror.topics) {
    json.begin_object().field("topic", topic.name).field("state", mirror_topic_state(mirror, topic)).field("lag", topic.lag());
    if (with_partitions) {
      json.key("partitions").begin_array();
      for (const MirrorPartitionStatus& one : topic.partitions) {
        json.begin_object().field("partition", one.partition).field("state", mirror_partition_state(mirror, topic, one));
        json.field("end", known(one.local_end.value())).field("source_end", known(one.source_end.value()));
        json.field("lag", one.lag()).field("error", text(one.error)).end_object();
      }
      json.end_array();
    }
    json.end_object();
  }
  return json.end_array().end_object().take();
}

}  // namespace weir::admin
