// The keys under which Weir stores its own state as broker configuration, and how they differ from other unknown keys. Pure.
#pragma once

#include <string_view>

namespace weir::metadata {

// Revoked HTTP logins are stored in the metadata log as cluster-wide broker configurations, one per login. These names are not
// defined broker options, and Apache Kafka nodes store them without interpreting them. See docs/formats/metadata-log.md.
// The configuration name is this prefix followed by the login's name. The value is the time at which the login would have
// expired, in milliseconds.
inline constexpr std::string_view kRevokedLoginPrefix = "weir.ended.login.";
// The console's shared state is stored in the same way. See docs/formats/console-state.md.
inline constexpr std::string_view kConsoleStatePrefix = "weir.console.state.";

// The defaults apply to a key that is not reserved.
struct KeyRules {
  bool is_known = false;                // passes check_dynamic_key(); no request can set any other reserved key
  bool needs_mirror_command = false;    // the AlterConfigs APIs can neither set nor delete it
  bool needs_cluster_action = false;    // only nodes write it, so setting or deleting it requires CLUSTER_ACTION
  bool survives_replace = false;        // AlterConfigs, which replaces all options, keeps it
  bool is_hidden_cluster_wide = false;  // DescribeConfigs omits it from the defaults for all brokers
  bool is_hidden_on_broker = false;     // DescribeConfigs omits it from the options of one broker
  bool shows_value = false;             // in the defaults for all brokers, it is not masked as sensitive
  bool is_saved_to_tier = false;        // the cluster object of tiered storage keeps the cluster-wide entry
};

KeyRules reserved_key(std::string_view key);

}  // namespace weir::metadata
