// The login saved by `weir login`: a client.properties file that commands use unless another cluster is specified.
#pragma once

#include <string>
#include <string_view>

namespace weir::command {

// Returns $XDG_CONFIG_HOME/weir/client.properties, by default under ~/.config, or "" without a home directory.
std::string login_file();

// Returns login_file() if it exists, otherwise "".
std::string saved_login();

// Returns saved_login() if the login lists every broker in `brokers`. If `brokers` is empty, the login applies unless a local
// weir process visible to this user is listening, because the local node takes precedence.
std::string saved_login_for_brokers(const std::string& brokers);
// Returns saved_login() for the HTTP or SQL listener on `host`, if the login lists a broker on that host. The login never applies
// to loopback addresses, where any local user could be listening.
std::string saved_login_for_host(std::string_view host);

}  // namespace weir::command
