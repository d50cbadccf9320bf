// What the tier commands share: the options that select a cluster in an object store.
#pragma once

#include <functional>

#include "weir/cli/load_config.h"
#include "weir/tier/cluster/cluster_store.h"

namespace weir::cli {

struct TierArgs {
  std::string url;
  std::string cluster_id;
  std::string endpoint;
  std::string region;
  ConfigArgs config;
  bool is_json = false;
};

void declare_tier(OptionList& options, TierArgs& into);

// Both return the exit code.
using TierAction = std::function<runtime::Task<Result<int>>(tier::ClusterStore&, const node::NodeOptions&)>;
int run_tier_command(TierArgs args, const TierAction& action);

std::string tier_age_text(TimestampMs then, TimestampMs now);

}  // namespace weir::cli
