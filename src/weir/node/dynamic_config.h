// Validates and applies the dynamic options that depend on this node's files: listener certificates and cordoned.log.dirs.
//
// Owner: Broker.
//
// Shard: the broker shard.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/metadata/service.h"
#include "weir/node/auth/listener_certificates.h"
#include "weir/node/node_context.h"
#include "weir/server/config_validator.h"
#include "weir/storage/log_manager.h"

namespace weir::node {

// Notified when the cordoned directories may have changed.
class CordonObserver {
 public:
  virtual void on_cordon_changed() = 0;

 protected:
  ~CordonObserver() = default;
};

class DynamicConfig final : public metadata::MetadataSubscriber, public server::ConfigValidator {
 public:
  static constexpr Duration kApplyTimeout = 5s;
  static constexpr Duration kApplyPollInterval = 10ms;

  DynamicConfig(NodeContext& context, metadata::MetadataService& metadata, storage::LogManager& logs,
                ListenerCertificates& certificates, CordonObserver& observer);

  runtime::Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override;
  runtime::Task<Result<void>> validate(metadata::ConfigMap proposed, std::vector<std::string> keys) override;
  runtime::Task<void> wait_until_applied(metadata::ConfigMap proposed, std::vector<std::string> keys,
                                         runtime::StopToken stop) override;

  // Cordons all directories for the controller while cordoned.log.dirs is not set.
  void cordon_by_default() { is_cordoned_by_default_ = true; }
  // The cordoned directories that heartbeats report. Nullopt if the controller needs no report.
  std::optional<std::vector<Uuid>> cordoned_directories() const;

 private:
  void apply_cordon(const metadata::MetadataImage& image);
  void warn_of_ignored_keys(const metadata::ConfigMap& before, const metadata::ConfigMap& after, bool is_cluster_wide) const;
  bool is_cordon_registered() const;

  NodeContext& context_;
  runtime::Environment environment_;
  metadata::MetadataService& metadata_;
  storage::LogManager& logs_;
  ListenerCertificates& certificates_;
  CordonObserver& observer_;
  std::optional<metadata::ConfigMap> own_;  // this broker's dynamic configuration, as last applied
  metadata::ConfigMap cluster_wide_;
  int16_t metadata_version_ = 0;
  bool is_cordoned_by_default_ = false;
  bool is_cordon_set_ = false;   // cordoned.log.dirs is set and in effect
  bool was_cordon_set_ = false;  // at any time in this run, so that the controller must be told when it is cleared
};

}  // namespace weir::node
