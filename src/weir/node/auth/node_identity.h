// The SASL identity with which this node authenticates to other nodes, read from the listener's sasl.jaas.config as in Kafka.
#pragma once

#include <memory>

#include "weir/auth/client_login.h"
#include "weir/node/config.h"

namespace weir::node {

// `mechanism` is the name of the option that selects the mechanism: sasl.mechanism.inter.broker.protocol or
// sasl.mechanism.controller.protocol. Errors: kInvalidConfig, naming the option.
Result<std::shared_ptr<const auth::Identity>> node_identity(const Settings& settings, const std::string& listener,
                                                            std::string_view mechanism);

}  // namespace weir::node
