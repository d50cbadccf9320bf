// The configuration changes that begin and end a round of automatic moves. Performs no I/O.
//
// A round records its moves and throttles them. Kafka caps min.insync.replicas at the number of replicas, including those being
// added, so a move can raise the effective value and suspend writes. The round sets the previous effective value on such topics.
//
// Invariants:
// - Each change is in the same request as the entry that tells any later controller to undo it.
// - A value that an operator has set, before or during the round, is not changed.
#pragma once

#include <map>

#include "weir/balance/state.h"
#include "weir/metadata/topic_config.h"
#include "weir/protocol/incremental_alter_configs.h"

namespace weir::balance {

class ConfigEdits {
 public:
  // nullopt deletes the entry.
  void set(const metadata::ConfigResource& resource, std::string_view key, std::optional<std::string> value) {
    edits_[resource][std::string(key)] = std::move(value);
  }
  void set_cluster_wide(std::string_view key, std::optional<std::string> value) {
    set({metadata::ConfigResourceType::kBroker, ""}, key, std::move(value));
  }
  bool empty() const { return edits_.empty(); }
  // Whether an edited resource has another configuration in `latest` than in `base`.
  bool are_outdated(const metadata::MetadataImage& base, const metadata::MetadataImage& latest) const;
  protocol::IncrementalAlterConfigsRequest request() const;

 private:
  std::map<metadata::ConfigResource, std::map<std::string, std::optional<std::string>>> edits_;
};

// The moves of the current round, including completed ones, and the overdue moves of earlier rounds.
std::vector<Move> recorded_moves(const metadata::MetadataImage& image);

void begin_round(const metadata::ConfigContext& config, const std::vector<Move>& moves, ConfigEdits& edits);
// Applies a change of weir.balance.throttle.bytes.
void update_round(const metadata::ConfigContext& config, ConfigEdits& edits);
// `moves` may be only some of the recorded ones.
void end_round(const metadata::ConfigContext& config, const std::vector<Move>& moves, ConfigEdits& edits);

}  // namespace weir::balance
