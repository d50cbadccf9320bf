// Who this node says that it is where other nodes ask by SASL: sasl.jaas.config of their listener, as Kafka's brokers read it.
#pragma once

#include <memory>

#include "weir/auth/client_login.h"
#include "weir/node/config.h"

namespace weir::node {

// `mechanism` is the option that names it: sasl.mechanism.inter.broker.protocol, or that of controllers. Errors: kInvalidConfig,
// with a sentence that names the option.
Result<std::shared_ptr<const auth::Identity>> node_identity(const Settings& settings, const std::string& listener,
                                                            std::string_view mechanism);

}  // namespace weir::node
