// The SQL definitions in tiered storage have no arguments of webhooks, because those can be secret.
#pragma once

#include <string_view>

namespace weir::engine {

// Replaces the arguments, up to the closing parenthesis. An alert that has it cannot be resumed.
inline constexpr std::string_view kOmittedWebhook = "(url => 'https://not-restored.invalid/'";

}  // namespace weir::engine
