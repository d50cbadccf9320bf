// The log cleaner's configuration, read from the current broker and topic configuration on each call.
//
// Owner: Broker.
#pragma once

#include "weir/node/controller.h"
#include "weir/storage/clean/cleaner.h"

namespace weir::node {

class NodeCleanerConfig final : public storage::CleanerConfig {
 public:
  // Both arguments outlive the object.
  NodeCleanerConfig(const Controller& controller, const NodeOptions& options) : controller_(controller), options_(options) {}

  // Returns the value of log.cleaner.enable.
  bool is_enabled() const;
  storage::CleanerOptions options() const override;
  std::optional<storage::CleaningRules> rules_of(std::string_view topic) const override;

 private:
  const Controller& controller_;
  const NodeOptions& options_;
};

}  // namespace weir::node
