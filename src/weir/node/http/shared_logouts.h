// Logins over HTTP that were ended by hand, in the metadata log: so each node knows them, also after a restart. Each goes again a
// while after it would have ended by itself.
//
// Owner    Web. Shard    the broker's. close() before the metadata stops.
// Format   metadata/revoked_logins.h
// Bounds   kEndedMax logins, kOfUserMax of one user; above that his other way is a new password
#pragma once

#include <map>
#include <string>

#include "weir/console/login/ended_logins.h"
#include "weir/metadata/service.h"
#include "weir/protocol/incremental_alter_configs.h"
#include "weir/runtime/task_group.h"

namespace weir::node {

class SharedLogouts final : public console::EndedLogins {
 public:
  static constexpr size_t kEndedMax = 10'000;
  static constexpr size_t kPerUserMax = 1'000;
  static constexpr size_t kBatchMax = 1'000;
  static constexpr Duration kPublishTimeout = 5s;  // of who logs out; the nodes are told later, then
  static constexpr Duration kRetryPause = 1s;

  SharedLogouts(runtime::Environment environment, metadata::MetadataService& metadata)
      : environment_(environment), metadata_(metadata), tasks_(environment.executor) {}

  bool has(std::string_view login) const override;
  runtime::Task<Result<void>> add(std::string login, TimestampMs until) override;
  runtime::Task<void> close();

 private:
  using Changes = protocol::IncrementalAlterConfigsRequest;

  static runtime::Task<void> publish(SharedLogouts* self);
  const metadata::ConfigMap& known() const;
  // Whether one more may be kept.
  bool has_room_for(const std::string& login) const;
  bool is_expired(const std::string& value) const;
  // What is owed, and those that may go.
  Changes next_changes() const;

  runtime::Environment environment_;
  metadata::MetadataService& metadata_;
  std::map<std::string, TimestampMs> pending_;  // not stored yet
  bool is_publishing_ = false;
  runtime::WaitQueue published_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::node
