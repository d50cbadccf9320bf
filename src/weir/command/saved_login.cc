#include "weir/command/saved_login.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "weir/base/loopback.h"
#include "weir/client/bootstrap.h"
#include "weir/command/client_properties.h"
#include "weir/runtime/real/holder.h"

namespace weir::command {
namespace {

bool covers_brokers(const std::string& file, const std::string& brokers) {
  const auto saved = read_client_security(file);
  if (!saved) return false;
  const auto saved_brokers = client::parse_bootstrap(saved->bootstrap);
  const auto requested = client::parse_bootstrap(brokers);
  const auto is_saved = [&](const runtime::Endpoint& one) {
    return std::ranges::find(*saved_brokers, one) != saved_brokers->end();
  };
  return saved_brokers && requested && std::ranges::all_of(*requested, is_saved);
}

}  // namespace

std::string login_file() {
  const char* const config = std::getenv("XDG_CONFIG_HOME");
  const char* const home = std::getenv("HOME");
  if (config != nullptr && *config == '/') return std::string(config) + "/weir/client.properties";
  return home == nullptr || *home != '/' ? std::string() : std::string(home) + "/.config/weir/client.properties";
}

std::string saved_login() {
  std::string file = login_file();
  return !file.empty() && ::access(file.c_str(), F_OK) == 0 ? file : std::string();
}

std::string saved_login_for_brokers(const std::string& brokers) {
  std::string file = saved_login();
  if (file.empty()) return "";
  const bool applies = brokers.empty() ? runtime::local_ports_of("weir").empty() : covers_brokers(file, brokers);
  return applies ? file : std::string();
}

std::string saved_login_for_host(std::string_view host) {
  std::string file = saved_login();
  if (file.empty() || is_loopback_address(host)) return "";
  const auto saved = read_client_security(file);
  if (!saved) return "";
  const auto brokers = client::parse_bootstrap(saved->bootstrap);
  if (!brokers || std::ranges::find(*brokers, host, &runtime::Endpoint::host) == brokers->end()) return "";
  return file;
}

}  // namespace weir::command
