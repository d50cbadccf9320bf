// The login that `weir login` keeps for this user: a client.properties that commands take when they are told of no other cluster.
#pragma once

#include <string>
#include <string_view>

namespace weir::command {

// $XDG_CONFIG_HOME/weir/client.properties, by default in ~/.config; empty when there is no home.
std::string login_file();

// That file, when it is there; else empty.
std::string saved_login();

// The same for a command that is about `brokers`, as they were typed, when it names all of them. With none typed it is for
// whichever, but not while a weir runs on this machine, as far as we may see its ports: then that one is meant.
std::string saved_login_for_brokers(const std::string& brokers);
// The same for another door, HTTP or SQL, of a machine that has one of its brokers. Never for this machine by its common names:
// what listens there may be anybody's.
std::string saved_login_for_host(std::string_view host);

}  // namespace weir::command
