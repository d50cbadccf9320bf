// Finds the SQL listener of a node on this machine.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "weir/runtime/real/holder.h"
#include "weir/shell/client.h"

namespace weir::shell {

inline constexpr uint16_t kSqlPort = 5433;  // the default of weir.postgres.listener

// Accepts "db-1:5433", "db-1" and "[::1]:5433". Errors: kInvalidArgument.
Result<runtime::Endpoint> parse_server(const std::string& text);

// Returns the ports to try, most likely first. The default port is always included. Performs no I/O.
std::vector<uint16_t> likely_ports(std::vector<runtime::ListeningPort> weir_ports);

// Connects to a local node. Tries the owner socket of the node that uses `data_dir` (empty: the default), then the ports of the
// weir processes visible to this user, then the default port. Errors: kInvalidArgument if no node uses an explicit `data_dir`;
// kNotFound if no node is running; kSaslAuthenticationFailed if the node requires a password.
Result<void> connect_to_local(Client& client, const std::string& data_dir);

}  // namespace weir::shell
