// The SQL door of a weir that runs on this machine.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "weir/runtime/real/holder.h"
#include "weir/shell/client.h"

namespace weir::shell {

inline constexpr uint16_t kSqlPort = 5433;  // the default of weir.postgres.listener

// "db-1:5433", "db-1", "[::1]:5433". Errors: kInvalidArgument.
Result<runtime::Endpoint> parse_server(const std::string& text);

// Which of these ports to ask, the likeliest first; the default one is always among them. Pure.
std::vector<uint16_t> likely_ports(std::vector<runtime::ListeningPort> of_weirs);

// Connects to it: first to the socket that a node which asks for passwords has for its owner (its data lies in `data_dir`; empty:
// in the default one), then to what processes called weir listen on, as far as this user may see them, then to the default port.
// Errors: kInvalidArgument: no such node in `data_dir`; kNotFound, with how to start one; kSaslAuthenticationFailed: it wants a
// password.
Result<void> connect_to_local(Client& client, const std::string& data_dir);

}  // namespace weir::shell
