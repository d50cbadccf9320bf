// What an answer says of an error beside its code.
#pragma once

#include <optional>
#include <string>

#include "weir/base/error.h"

namespace weir::server {

// Null where the code says it all, as with Kafka: Java's clients show an empty sentence in the place of their own.
inline std::optional<std::string> error_message_of(const Error& error) {
  return error.message().empty() ? std::nullopt : std::optional(error.message());
}

}  // namespace weir::server
