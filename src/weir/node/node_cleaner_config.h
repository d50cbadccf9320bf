// Compaction as the node's and its topics' options say, looked up each time it asks.
//
// Owner    Broker.
#pragma once

#include "weir/node/controller.h"
#include "weir/storage/clean/cleaner.h"

namespace weir::node {

class NodeCleanerConfig final : public storage::CleanerConfig {
 public:
  // Both outlive it.
  NodeCleanerConfig(const Controller& controller, const NodeOptions& options) : controller_(controller), options_(options) {}

  // log.cleaner.enable
  bool is_enabled() const;
  storage::CleanerOptions options() const override;
  std::optional<storage::CleaningRules> rules_of(std::string_view topic) const override;

 private:
  const Controller& controller_;
  const NodeOptions& options_;
};

}  // namespace weir::node
