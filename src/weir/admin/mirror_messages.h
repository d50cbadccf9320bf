// The messages behind mirrors.h, which brokers also exchange with the coordinator (docs/formats/mirror.md).
#pragma once

#include "weir/admin/mirrors.h"
#include "weir/protocol/describe_configs.h"
#include "weir/protocol/incremental_alter_configs.h"
#include "weir/protocol/weir/mirror_wire.h"

namespace weir::admin {

// The arguments of create, truncate, pause, resume, promote and delete.
struct MirrorArguments {
  MirrorDefinition definition = {};
  CreateMirrorOptions create = {};
  std::string topics = {};
  bool is_forced = false;

  std::string encode() const;
  static MirrorArguments decode(std::string_view text);
};

struct MirrorStatusList {
  std::vector<MirrorStatus> mirrors;

  std::string encode() const;
  static MirrorStatusList decode(std::string_view text);
};

void visit_fields(auto& field, MirrorPartitionStatus& status) {
  field("index", status.partition);
  field("leader", status.leader);
  field("end", status.local_end);
  field("source_end", status.source_end);
  field("common_end", status.common_end);
  field("ready", status.is_ready);
  field("failed", status.is_failed);
  field("error", status.error);
  field("warning", status.warning);
  field("confirmed_end", status.confirmed_end);
  field("confirmed_age", status.confirmed_age_ms);
}

void visit_fields(auto& field, MirrorSkip& skip) {
  field("kind", skip.kind);
  field("name", skip.name);
  field("reason", skip.reason);
  field("attention", skip.needs_attention);
  field("error", skip.is_error);
}

protocol::DescribeConfigsRequest mirror_status_request(int8_t type, std::string name);
protocol::IncrementalAlterConfigsRequest mirror_command_request(int8_t type, std::string name, std::string_view action,
                                                                std::string_view arguments, bool validate_only);
Result<std::string> mirror_outcome(const protocol::DescribeConfigsResponse& response);
Result<std::string> mirror_outcome(const protocol::IncrementalAlterConfigsResponse& response);

// Whether a client option affects the connection to a source.
bool is_source_option(std::string_view name);
// The same for its schema registry, without kRegistryOptionPrefix.
bool is_registry_option(std::string_view name);
// Whether a client option, or an option of sasl.jaas.config, holds a secret.
bool is_secret_option(std::string_view name);
// Whether the value has a secret that is not a reference.
bool has_literal_secret(std::string_view name, std::string_view value);

}  // namespace weir::admin
