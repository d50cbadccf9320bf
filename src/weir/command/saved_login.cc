#include "weir/command/saved_login.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "weir/client/bootstrap.h"
#include "weir/command/client_properties.h"
#include "weir/runtime/real/holder.h"

namespace weir::command {
namespace {

bool is_for(const std::string& file, const std::string& brokers) {
  const auto kept = security_in(file);
  if (!kept) return false;
  const auto theirs = client::parse_bootstrap(kept->bootstrap);
  const auto typed = client::parse_bootstrap(brokers);
  const auto is_theirs = [&](const runtime::Endpoint& one) { return std::ranges::find(*theirs, one) != theirs->end(); };
  return theirs && typed && std::ranges::all_of(*typed, is_theirs);
}

}  // namespace

std::string login_file() {
  const char* const config = std::getenv("XDG_CONFIG_HOME");
  const char* const home = std::getenv("HOME");
  if (config != nullptr && *config == '/') return std::string(config) + "/weir/client.properties";
  return home == nullptr || *home != '/' ? std::string() : std::string(home) + "/.config/weir/client.properties";
}

std::string kept_login() {
  std::string file = login_file();
  return !file.empty() && ::access(file.c_str(), F_OK) == 0 ? file : std::string();
}

std::string login_to(const std::string& brokers) {
  std::string file = kept_login();
  if (file.empty()) return "";
  const bool is_meant = brokers.empty() ? runtime::local_ports_of("weir").empty() : is_for(file, brokers);
  return is_meant ? file : std::string();
}

std::string login_at(std::string_view host) {
  std::string file = kept_login();
  if (file.empty() || host == "localhost" || host == "::1" || host.starts_with("127.")) return "";
  const auto kept = security_in(file);
  if (!kept) return "";
  const auto brokers = client::parse_bootstrap(kept->bootstrap);
  if (!brokers || std::ranges::find(*brokers, host, &runtime::Endpoint::host) == brokers->end()) return "";
  return file;
}

}  // namespace weir::command
