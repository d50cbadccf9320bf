// The log cleaner's configuration, read from the current broker and topic configuration on each call.
//
// Owner: Broker.
#pragma once

#include "weir/node/controller.h"
#include "weir/storage/clean/cleaner.h"

namespace weir::metadata {
class Membership;
}  // namespace weir::metadata

namespace weir::node {

class NodeCleanerConfig final : public storage::CleanerConfig {
 public:
  // Both arguments outlive the object.
  NodeCleanerConfig(const Controller& controller, const NodeOptions& options) : controller_(controller), options_(options) {}

  // Until this is called, no replicas count as in sync. `membership` outlives the cleaner's run.
  void set_membership(const metadata::Membership& membership) { membership_ = &membership; }

  // Returns the value of log.cleaner.enable.
  bool is_enabled() const;
  storage::CleanerOptions options() const override;
  std::optional<storage::CleaningRules> rules_of(std::string_view topic) const override;
  bool are_replicas_in_sync(const storage::TopicPartition& partition) const override;

 private:
  const Controller& controller_;
  const NodeOptions& options_;
  const metadata::Membership* membership_ = nullptr;
};

}  // namespace weir::node
