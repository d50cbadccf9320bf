// Which keys of a broker resource may be set while the broker runs, and which options may be ignored without harm.
//
// Shard: any; all functions are pure.
//
// Invariants: a key that check_dynamic_key() accepts is applied, is an option that is harmless to ignore, or is unrelated to
// every option.
#pragma once

#include <optional>
#include <string_view>

#include "weir/base/error.h"
#include "weir/metadata/config_table.h"

namespace weir::metadata {

inline constexpr std::string_view kCordonedLogDirs = "cordoned.log.dirs";

// "listener.name.LISTENER.OPTION", split. The views point into the key.
struct ListenerKey {
  std::string_view listener;
  std::string_view option;
};
// Nullopt unless `key` overrides, for one listener, a TLS option that a running listener can change.
std::optional<ListenerKey> dynamic_tls_key(std::string_view key);

// Errors: kInvalidRequest if a broker would store `key` without acting on it, although it may affect durability, results or
// security.
Result<void> check_dynamic_key(std::string_view key, bool is_cluster_wide);

// For an option without effect: true if it only tunes performance or diagnostics, or belongs to a feature that cannot be enabled.
bool is_harmless_to_ignore(const ConfigOption& option);

}  // namespace weir::metadata
