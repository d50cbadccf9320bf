// The findings of `weir doctor` and of the console's Overview, and the checks of partitions, disks and options. Performs no I/O.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/client/admin.h"
#include "weir/client/admin_brokers.h"

namespace weir::admin {

enum class Severity : uint8_t { kOk, kWarning, kError };

struct Finding {
  Severity severity = Severity::kOk;
  std::string about;  // "broker 1", "topic clicks", "cluster"
  std::string what;
  std::string advice = {};      // empty when nothing is wrong
  std::string_view check = {};  // identifies the check for programs, where `about` does not
  bool is_unknown = false;      // a warning that something could not be checked
};
using Findings = std::vector<Finding>;

inline Finding not_checked(std::string about, std::string what, std::string advice = {}) {
  return {Severity::kWarning, std::move(about), std::move(what), std::move(advice), {}, true};
}

// Returns a list like "a, b, c and 12 more".
std::string some_names(const std::vector<std::string>& names, size_t shown_max = 5);

// Options of a broker by name.
using Options = std::map<std::string, std::string, std::less<>>;

Options options_of(const std::vector<client::ConfigEntry>& entries);
// Like options_of(), but without the defaults that a check must not warn about: those that Weir adapts to the number of brokers
// or replicas, and auto.create.topics.enable.
Options options_to_check(const std::vector<client::ConfigEntry>& entries);

// Empty if the option is missing.
std::string_view option_of(const Options& options, std::string_view name);

struct Listener {
  std::string_view name;
  std::string_view protocol;  // from listener.security.protocol.map, or else the name
  std::string_view address;
};
// Parses an option of the form "NAME://host:port,...". The result points into `options`.
std::vector<Listener> listeners_of(const Options& options, std::string_view option);

bool has_tiered_storage(const Options& options);
// The space that the broker with these options keeps free.
int64_t disk_reserve(const client::LogDir& dir, const Options& options);
// Whether the broker with these options rejects writes to the directory.
bool is_disk_full(const client::LogDir& dir, const Options& options);

void check_partitions(const std::vector<client::TopicPtr>& topics, Findings& findings);
// Warns about the users' topics that have a partition with one replica, if the cluster has several brokers.
void check_single_replicas(const std::vector<client::TopicPtr>& topics, size_t brokers, Findings& findings);
// `options` of the broker whose disk it is; those that cannot be read are left out.
void check_disk(std::string about, const client::LogDir& dir, const Options& options, Findings& findings);
void check_options(std::string about, const Options& options, size_t brokers, Findings& findings);
// Options that were set on topics with one copy or many.
void check_topic_options(const client::Topic& topic, const Options& options, Findings& findings);
}  // namespace weir::admin
