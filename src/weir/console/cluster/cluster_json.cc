#include "weir/console/cluster/cluster_json.h"

#include <optional>
#include <set>

#include "weir/codec/json_writer.h"
#include "weir/http/text.h"

namespace weir::console {
namespace {

using codec::JsonWriter;

std::optional<int64_t> unless_negative(int64_t number) { return number < 0 ? std::nullopt : std::optional(number); }

// Offsets are strings, because JavaScript rounds large numbers.
std::optional<std::string> offset_string(std::optional<Offset> offset) {
  return offset ? std::optional(std::to_string(offset->value())) : std::nullopt;
}

void add_node_list(JsonWriter& json, const admin::ClusterSnapshot& snapshot) {
  json.field("cluster", snapshot.cluster_id).key("nodes").begin_array();
  for (const admin::Node& node : snapshot.nodes) {
    const std::optional<runtime::Endpoint> endpoint = runtime::Endpoint::parse(node.address);
    json.begin_object().field("id", node.id).field("host", endpoint ? endpoint->host : "").field("address", node.address);
    json.field("state", to_string(node.state)).field("rack", node.rack).field("broker", node.is_broker);
    json.field("voter", node.is_voter).field("active_controller", node.is_active_controller);
    json.field("leaders", node.leaders).field("replicas", node.replicas).key("disks");
    if (node.disks) {
      json.begin_array();
      for (const client::LogDir& dir : *node.disks) {
        json.begin_object().field("path", http::sanitize_utf8(dir.path)).field("offline", dir.is_offline);
        json.field("total_bytes", unless_negative(dir.total_bytes))
            .field("usable_bytes", unless_negative(dir.usable_bytes))
            .end_object();
      }
      json.end_array();
    } else {
      json.null();
    }
    json.end_object();
  }
  json.end_array();
}

void add_group_summary(JsonWriter& json, const admin::Group& group) {
  json.field("name", http::sanitize_utf8(group.name)).field("type", group.type).field("state", group.state);
  json.field("coordinator", group.coordinator).field("lag", group.lag()).field("lag_ms", group.lag_ms());
  json.field("uncommitted_partitions", admin::count_uncommitted(group));
  json.field("member_count", group.has_members ? std::optional(group.members.size()) : std::nullopt);
  json.field("error", group.error ? std::optional(admin::reason_of(*group.error)) : std::nullopt);
  std::set<std::string> topics;
  for (const auto& [key, partition] : group.partitions) topics.insert(key.topic);
  json.key("topics").array(topics);
}

}  // namespace

std::string json_of_health(const admin::ClusterSnapshot* snapshot, const HealthReport& report) {
  JsonWriter json;
  json.begin_object();
  if (snapshot != nullptr) add_node_list(json, *snapshot);
  if (!report.mirrors.empty()) {
    json.key("mirrors").begin_array();
    for (const std::string& mirror : report.mirrors) json.raw(http::sanitize_utf8(mirror));
    json.end_array();
  }
  json.key("findings").begin_array();
  for (const admin::Finding& one : report.findings) {
    if (one.severity == admin::Severity::kOk) continue;
    const std::string_view severity = one.is_unknown ? "unknown" : one.severity == admin::Severity::kError ? "error" : "warning";
    json.begin_object().field("severity", severity).field("about", http::sanitize_utf8(one.about));
    json.field("what", http::sanitize_utf8(one.what)).field("advice", one.advice).field("check", one.check).end_object();
  }
  for (const ObjectFinding& one : report.of_objects) {
    if (!one.acknowledged_at) add_object_finding(json, one, report.may_acknowledge);
  }
  json.end_array().key("acknowledged").begin_array();
  for (const ObjectFinding& one : report.of_objects) {
    if (one.acknowledged_at) add_object_finding(json, one, report.may_acknowledge);
  }
  return json.end_array().end_object().take_line();
}

std::string json_of_nodes(const admin::ClusterSnapshot& snapshot) {
  JsonWriter json;
  add_node_list(json.begin_object(), snapshot);
  if (snapshot.quorum) {
    const client::QuorumState& quorum = *snapshot.quorum;
    json.key("quorum").begin_object().field("leader", quorum.leader).field("epoch", quorum.epoch).key("replicas").begin_array();
    for (const auto* replicas : {&quorum.voters, &quorum.observers}) {
      for (const client::QuorumReplica& one : *replicas) {
        json.begin_object().field("id", one.id).field("voter", replicas == &quorum.voters).field("lag", quorum.lag_of(one));
        json.field("caught_up", quorum.is_caught_up(one))
            .field("last_caught_up", unless_negative(one.last_caught_up))
            .end_object();
      }
    }
    json.end_array().end_object();
  } else {
    json.key("quorum").null().field("quorum_error", admin::reason_of(snapshot.quorum.error()));
  }
  if (snapshot.reassignments) {
    json.key("reassignments").begin_array();
    for (const client::Reassignment& one : *snapshot.reassignments) {
      json.begin_object().field("topic", one.target.topic).field("partition", one.target.partition);
      json.key("target").array(one.target.replicas).key("adding").array(one.adding).end_object();
    }
    json.end_array();
  } else {
    json.key("reassignments").null().field("reassignments_error", admin::reason_of(snapshot.reassignments.error()));
  }
  json.key("unhealthy_partitions").begin_array();
  for (const client::TopicPtr& topic : snapshot.topics) {
    for (const client::Partition& one : topic->partitions) {
      if (one.leader != kNoBroker && one.isr.size() >= one.replicas.size()) continue;
      json.begin_object()
          .field("topic", topic->name)
          .field("partition", one.index)
          .field("leader", unless_negative(one.leader.value()));
      json.key("replicas").array(one.replicas).key("isr").array(one.isr).end_object();
    }
  }
  return json.end_array().end_object().take_line();
}

std::string json_of_groups(const admin::GroupsSnapshot& snapshot) {
  JsonWriter json;
  json.begin_object().key("warnings").array(snapshot.warnings).key("groups").begin_array();
  for (const admin::Group& group : snapshot.groups) {
    add_group_summary(json.begin_object(), group);
    json.end_object();
  }
  return json.end_array().end_object().take_line();
}

std::string json_of_group(const admin::Group& group) {
  JsonWriter json;
  add_group_summary(json.begin_object(), group);
  json.field("assignor", http::sanitize_utf8(group.assignor)).key("members").begin_array();
  for (const client::GroupMember& member : group.members) {
    json.begin_object().field("id", http::sanitize_utf8(member.id)).field("client", http::sanitize_utf8(member.client_id));
    json.field("instance", http::sanitize_utf8(member.instance_id.value_or("")))
        .field("host", member.host)
        .key("assigned")
        .begin_array();
    for (const client::PartitionKey& key : member.assigned)
      json.begin_object().field("topic", http::sanitize_utf8(key.topic)).field("partition", key.index).end_object();
    json.end_array().end_object();
  }
  json.end_array().key("partitions").begin_array();
  for (const auto& [key, one] : group.partitions) {
    json.begin_object().field("topic", key.topic).field("partition", key.index).field("committed", offset_string(one.committed));
    json.field("start", offset_string(one.start)).field("end", offset_string(one.end)).field("lag", one.lag);
    json.field("caught_up", one.lag == 0 || one.has_nothing_to_read);
    json.field("lag_ms", one.lag_ms).field("member", one.member).end_object();
  }
  return json.end_array().end_object().take_line();
}

}  // namespace weir::console
