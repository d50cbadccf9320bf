// Converts Kafka's ssl.* options, of a server or a client, to Settings.
#pragma once

#include <map>
#include <string>

#include "weir/base/error.h"
#include "weir/tls/settings.h"

namespace weir::tls {

// Ignores options that do not start with "ssl." and uses Kafka's defaults for missing ones. The caller must first apply
// per-listener overrides (listener.name.X.ssl...). Errors: kInvalidArgument, naming the option and its value.
Result<Settings> settings_of(const std::map<std::string, std::string, std::less<>>& options);

// Returns `settings` with the key store, trust store, cipher suite and protocol options of `options` replaced. Errors: as for
// settings_of(); kInvalidArgument if a store is then given both as a file and inline.
Result<Settings> with_options(Settings settings, const std::map<std::string, std::string, std::less<>>& options);

}  // namespace weir::tls
