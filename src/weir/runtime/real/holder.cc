#include "weir/runtime/real/holder.h"

#include <dirent.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstring>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "weir/base/text.h"

namespace weir::runtime {
namespace {

std::string first_line(const std::string& path) {
  std::string line;
  if (FILE* file = std::fopen(path.c_str(), "re")) {
    char buffer[256];
    if (std::fgets(buffer, sizeof buffer, file) != nullptr) line = buffer;
    std::fclose(file);
  }
  while (!line.empty() && line.back() == '\n') line.pop_back();
  return line;
}

// Calls visit(name) for each entry whose name is a number until it returns true.
template <typename Visit>
bool each_number(const std::string& dir, Visit visit) {
  DIR* stream = ::opendir(dir.c_str());
  if (stream == nullptr) return false;
  bool found = false;
  while (const dirent* entry = found ? nullptr : ::readdir(stream)) {
    if (entry->d_name[0] >= '0' && entry->d_name[0] <= '9') found = visit(std::string(entry->d_name));
  }
  ::closedir(stream);
  return found;
}

// A process with a descriptor for which matches(path of the link in /proc) holds, never `except`.
template <typename Matches>
std::optional<Holder> process_with(Matches matches, pid_t except) {
  std::optional<Holder> holder;
  each_number("/proc", [&](const std::string& pid_text) {
    const pid_t pid = parse_integer<pid_t>(pid_text).value_or(0);
    if (pid == except) return false;
    const std::string fds = "/proc/" + pid_text + "/fd";
    if (!each_number(fds, [&](const std::string& fd) { return matches(fds + "/" + fd); })) return false;
    holder = holder_with_pid(pid);
    return true;
  });
  return holder;
}

// The kernel writes addresses as 32-bit words of the machine's byte order.
std::string proc_address(const sockaddr_storage& address) {
  uint32_t words[4];
  size_t count = 1;
  if (address.ss_family == AF_INET) {
    std::memcpy(words, &reinterpret_cast<const sockaddr_in&>(address).sin_addr, 4);
  } else {
    std::memcpy(words, &reinterpret_cast<const sockaddr_in6&>(address).sin6_addr, 16);
    count = 4;
  }
  std::string text;
  for (size_t i = 0; i < count; ++i) text += fmt::format("{:08X}", words[i]);
  return text;
}

constexpr std::string_view kMapped = "0000000000000000FFFF0000";  // ::ffff:0:0/96, word by word as above

// Calls visit(address, port, link of its socket in /proc) for each socket that listens.
template <typename Visit>
void each_listener(const char* table, Visit visit) {
  FILE* file = std::fopen(table, "re");
  if (file == nullptr) return;
  char line[512];
  while (std::fgets(line, sizeof line, file) != nullptr) {
    char local[64];
    unsigned local_port = 0;
    unsigned state = 0;
    unsigned long inode = 0;
    const int fields = std::sscanf(line, " %*u: %63[0-9A-F]:%x %*s %x %*s %*s %*s %*u %*u %lu", local, &local_port, &state, &inode);
    constexpr unsigned kListen = 0x0A;
    if (fields == 4 && state == kListen)
      visit(std::string_view(local), static_cast<uint16_t>(local_port), fmt::format("socket:[{}]", inode));
  }
  std::fclose(file);
}

bool is_any_address(std::string_view address) { return address.find_first_not_of('0') == std::string_view::npos; }

void collect_listeners(const char* table, uint16_t port, const std::string& wanted, std::set<std::string>& links) {
  each_listener(table, [&](std::string_view address, uint16_t local_port, std::string link) {
    if (local_port != port) return;
    // An IPv4 address in IPv6 clothes: how a JVM listens on 127.0.0.1.
    const bool is_mapped = address.size() == 32 && address.starts_with(kMapped) && address.substr(kMapped.size()) == wanted;
    if (is_any_address(address) || is_any_address(wanted) || is_mapped || address == wanted) links.insert(std::move(link));
  });
}

std::string link_target(const std::string& link) {
  char target[64];
  const ssize_t size = ::readlink(link.c_str(), target, sizeof target);
  return size > 0 ? std::string(target, static_cast<size_t>(size)) : "";
}

}  // namespace

std::string Holder::text() const { return name.empty() ? fmt::format("pid {}", pid) : fmt::format("pid {} ({})", pid, name); }

Holder holder_with_pid(pid_t pid) { return {pid, first_line(fmt::format("/proc/{}/comm", pid))}; }

std::optional<Holder> holder_of_port(const sockaddr_storage& address) {
  const uint16_t port = ntohs(address.ss_family == AF_INET ? reinterpret_cast<const sockaddr_in&>(address).sin_port
                                                           : reinterpret_cast<const sockaddr_in6&>(address).sin6_port);
  std::set<std::string> links;
  collect_listeners("/proc/net/tcp", port, proc_address(address), links);
  collect_listeners("/proc/net/tcp6", port, proc_address(address), links);
  if (links.empty()) return std::nullopt;
  return process_with([&](const std::string& link) { return links.contains(link_target(link)); }, 0);
}

std::optional<Holder> holder_of_file(dev_t device, ino_t inode) {
  std::optional<Holder> other = process_with(
      [&](const std::string& link) {
        struct stat about;
        return ::stat(link.c_str(), &about) == 0 && about.st_dev == device && about.st_ino == inode;
      },
      ::getpid());
  return other ? other : holder_with_pid(::getpid());
}

std::vector<ListeningPort> local_ports_of(std::string_view name) {
  constexpr std::string_view kLoopback[] = {"0100007F", "00000000000000000000000001000000"};
  std::map<std::string, uint16_t> ports;
  for (const char* table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    each_listener(table, [&](std::string_view address, uint16_t port, std::string link) {
      if (is_any_address(address) || address == kLoopback[0] || address == kLoopback[1]) ports.emplace(std::move(link), port);
    });
  }
  std::vector<ListeningPort> found;
  each_number("/proc", [&](const std::string& pid_text) {
    const pid_t pid = parse_integer<pid_t>(pid_text).value_or(0);
    const Holder holder = holder_with_pid(pid);
    if (holder.name != name || pid == ::getpid()) return false;
    const std::string fds = "/proc/" + pid_text + "/fd";
    each_number(fds, [&](const std::string& fd) {
      const auto port = ports.find(link_target(fds + "/" + fd));
      if (port != ports.end()) found.push_back({holder, port->second});
      return false;
    });
    return false;
  });
  const auto order = [](const ListeningPort& one) { return std::pair(one.holder.pid, one.port); };
  std::ranges::sort(found, {}, order);
  // "localhost" is a socket for each of its addresses.
  const auto repeated = std::ranges::unique(found, {}, order);
  found.erase(repeated.begin(), repeated.end());
  return found;
}

}  // namespace weir::runtime
