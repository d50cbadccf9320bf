// Writes a client configuration with librdkafka's property names, in the syntax of kcat -F: NAME=VALUE lines without escapes.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/error.h"
#include "weir/command/client_file.h"

namespace weir::cli {

// Chooses the SASL mechanism for a listener, given its sasl.enabled.mechanisms. Prefers PLAIN where the password cannot be
// overheard, because SCRAM fails with librdkafka before 2.6.1.
std::string librdkafka_mechanism(std::string_view protocol, std::string_view address, std::string_view enabled);

// Errors: kInvalidArgument if kcat would not read `value` back unchanged. The message contains `what`, but not the value.
Result<void> check_librdkafka_value(std::string_view what, std::string_view value);

// A line cannot hold a PEM certificate, so `ca_file` replaces `file.ca_pem`. If it is empty, the system trust store is used.
std::string librdkafka_text(const command::ClientFile& file, std::string_view ca_file);

}  // namespace weir::cli
