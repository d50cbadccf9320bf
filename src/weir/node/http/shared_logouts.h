// Stores HTTP logouts in the metadata log, so that they apply on every node and survive restarts. An entry is removed some time
// after its login would have expired.
//
// Owner: Web. Call close() before the metadata service stops.
//
// Shard: runs on the broker shard.
//
// Format: see metadata/reserved_keys.h.
//
// Invariants: at most kEntriesMax entries are stored, and at most kPerUserMax per user. Beyond that, a user must change the
// password to end sessions on all nodes.
#pragma once

#include <map>
#include <string>

#include "weir/console/login/revoked_logins.h"
#include "weir/metadata/service.h"
#include "weir/protocol/incremental_alter_configs.h"
#include "weir/runtime/task_group.h"

namespace weir::node {

class SharedLogouts final : public console::RevokedLogins {
 public:
  static constexpr size_t kEntriesMax = 10'000;
  static constexpr size_t kPerUserMax = 1'000;
  static constexpr size_t kBatchMax = 1'000;
  static constexpr Duration kPublishTimeout = 5s;  // how long a logout waits; publishing continues afterwards
  static constexpr Duration kRetryBackoff = 1s;

  SharedLogouts(runtime::Environment environment, metadata::MetadataService& metadata)
      : environment_(environment), metadata_(metadata), tasks_(environment.executor) {}

  bool has(std::string_view login) const override;
  runtime::Task<Result<void>> add(std::string login, TimestampMs until) override;
  runtime::Task<void> close();

 private:
  using Changes = protocol::IncrementalAlterConfigsRequest;

  static runtime::Task<void> publish(SharedLogouts* self);
  const metadata::ConfigMap& stored_entries() const;
  // Returns true if another entry fits within the limits.
  bool has_capacity_for(const std::string& login) const;
  bool is_expired(const std::string& value) const;
  // Adds the pending entries and deletes expired ones.
  Changes next_changes() const;

  runtime::Environment environment_;
  metadata::MetadataService& metadata_;
  std::map<std::string, TimestampMs> pending_;  // logouts that are not stored yet
  bool is_publishing_ = false;
  runtime::WaitQueue published_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::node
