// What `weir doctor` says about what it saw. Pure: the seeing is in doctor.cc.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/client/admin.h"
#include "weir/client/admin_brokers.h"
#include "weir/command/broker_probe.h"

namespace weir::cli {

using command::ProcessLimits;

enum class Severity : uint8_t { kOk, kWarning, kError };

struct Finding {
  Severity severity = Severity::kOk;
  std::string about;   // "broker 1", "topic clicks", "cluster"
  std::string what;
  std::string advice;  // empty when nothing is wrong
};
using Findings = std::vector<Finding>;

// Options of a broker by name.
using Options = std::map<std::string, std::string, std::less<>>;

Options options_of(const std::vector<client::ConfigEntry>& entries);
// Like options_of(), but without the defaults that a check must not warn about: those that Weir adapts to the number of brokers or
// replicas, and auto.create.topics.enable.
Options options_to_check(const std::vector<client::ConfigEntry>& entries);

// Whether the broker with these options rejects writes to the directory.
bool is_disk_full(const client::LogDir& dir, const Options& options);

void check_partitions(const std::vector<client::TopicPtr>& topics, Findings& findings);
// `options` of the broker whose disk it is; those that cannot be read are left out.
void check_disk(std::string about, const client::LogDir& dir, const Options& options, Findings& findings);
void check_options(std::string about, const Options& options, size_t brokers, Findings& findings);
// Options that were set on topics with one copy or many.
void check_topic_options(const client::Topic& topic, const Options& options, Findings& findings);
// The youngest timestamp of a topic; `options` are the topic's.
void check_timestamp(std::string_view topic, TimestampMs youngest, TimestampMs now, const Options& options, Findings& findings);

void check_process(std::string about, const ProcessLimits& limits, Findings& findings);

}  // namespace weir::cli
