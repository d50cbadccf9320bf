#include "weir/command/data_dir.h"

#include <unistd.h>

#include <cstdlib>

#include "weir/runtime/real/local_socket.h"

namespace weir::command {
namespace {

std::string from_environment(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? std::string() : std::string(value);
}

// Checks by connecting, because a killed node leaves its socket file behind.
bool accepts_connections(const std::string& socket_file) {
  const Result<runtime::SocketAddress> address = runtime::local_socket_address(socket_file);
  if (!address || access(socket_file.c_str(), R_OK | W_OK) != 0) return false;
  const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const bool is_connected = fd >= 0 && ::connect(fd, address->data(), address->size) == 0;
  if (fd >= 0) close(fd);
  return is_connected;
}

template <typename Fits>
std::optional<std::string> first_state_dir(const std::string& data_dir, Fits fits) {
  const std::string data = absolute_path(data_dir.empty() ? default_data_dir() : data_dir);
  // `data_dir` may be the value of --data-dir, of log.dirs or of weir.state.dir.
  for (std::string dir : {data + "/state/access", data + "-state/access", data + "/access"}) {
    if (fits(dir)) return dir;
  }
  return std::nullopt;
}

}  // namespace

std::string absolute_path(const std::string& path) {
  char here[4096];
  return path.starts_with('/') || getcwd(here, sizeof here) == nullptr ? path : std::string(here) + "/" + path;
}

std::string default_data_dir() {
  if (geteuid() == 0) return "/var/lib/weir";
  const std::string data_home = from_environment("XDG_DATA_HOME");
  if (data_home.starts_with('/')) return data_home + "/weir";
  const std::string home = from_environment("HOME");
  return (home.empty() ? std::string("/var/tmp") : home + "/.local/share") + "/weir";
}

std::optional<std::string> running_node_state_dir(const std::string& data_dir) {
  return first_state_dir(data_dir, [](const std::string& dir) { return accepts_connections(owner_socket(dir)); });
}

std::optional<std::string> state_dir_with_ca(const std::string& data_dir) {
  return first_state_dir(data_dir, [](const std::string& dir) { return access((dir + "/authority.pem").c_str(), R_OK) == 0; });
}

std::optional<std::string> owner_http_socket(const std::string& data_dir) {
  const std::optional<std::string> state_dir = running_node_state_dir(data_dir);
  const std::string socket = state_dir.value_or("") + "/web.sock";
  return state_dir && accepts_connections(socket) ? std::optional(socket) : std::nullopt;
}

std::string owner_socket(const std::string& state_dir) { return state_dir + "/owner.sock"; }
std::string ca_file(const std::string& state_dir) { return state_dir + "/ca.pem"; }
std::string trusted_file(const std::string& state_dir) { return state_dir + "/trusted.pem"; }
std::string node_properties_file(const std::string& state_dir) { return state_dir + "/node.properties"; }

}  // namespace weir::command
