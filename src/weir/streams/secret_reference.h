// References to secrets, in the notation of Kafka's configuration providers: ${file:PATH:KEY}, ${file:PATH} and ${env:NAME}.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace weir::streams {

struct SecretReference {
  std::string path;  // absolute; empty for an environment variable
  std::string name;  // of the variable or the property; empty for the whole file
};

// Returns nullopt unless all of `text` is one reference.
std::optional<SecretReference> parse_secret_reference(std::string_view text);

}  // namespace weir::streams
