#include "weir/cli/doctor/findings.h"

#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/cli/any_command.h"
#include "weir/cli/record_time.h"

namespace weir::cli {
namespace {

constexpr TimestampMs kAheadMaxMs = 60'000;
constexpr uint64_t kDescriptorsWanted = 10'000;
constexpr double kNearlyAll = 0.8;

}  // namespace

void check_timestamp(std::string_view topic, TimestampMs youngest, TimestampMs now, const Options& options, Findings& findings) {
  const std::string about = fmt::format("topic {}", topic);
  if (const auto odd = youngest >= 0 ? timestamp_warning(youngest, now, time_retention_ms(options)) : std::nullopt;
      odd && youngest < now) {
    const size_t end = odd->find('\n');
    findings.push_back(
        {Severity::kWarning, about, fmt::format("the newest record is old: {}", odd->substr(0, end)),
         end == std::string::npos ? "increase retention: weir config set topic NAME retention.ms=N" : odd->substr(end + 1)});
  }
  if (youngest <= now + kAheadMaxMs) return;
  constexpr int64_t kAheadShownMaxMs = 366 * 86'400'000LL;
  findings.push_back(
      {Severity::kWarning, about,
       fmt::format(
           "has a record with timestamp {}, {} ahead of the local clock; it is retained until retention.ms after that time",
           iso_text(youngest),
           youngest - now > kAheadShownMaxMs ? "more than a year" : duration_text(Duration((youngest - now) * 1'000'000))),
       "check the clocks of the producers, the brokers and this machine (timedatectl); set message.timestamp.after.max.ms to "
       "reject such records"});
}

void check_process(std::string about, const ProcessLimits& limits, Findings& findings) {
  const size_t before = findings.size();
  const auto share = [](uint64_t used, uint64_t most) {
    return most == 0 ? 0.0 : static_cast<double>(used) / static_cast<double>(most);
  };
  if (share(limits.descriptors, limits.descriptors_max) > kNearlyAll) {
    findings.push_back({Severity::kError, about,
                        fmt::format("{} of {} file descriptors are in use", limits.descriptors, limits.descriptors_max),
                        "raise LimitNOFILE in the service unit (ulimit -n) and restart the broker"});
  } else if (limits.descriptors_max > 0 && limits.descriptors_max < kDescriptorsWanted) {
    findings.push_back(
        {Severity::kWarning, about,
         fmt::format("the file descriptor limit is only {}; each connection and open segment uses one", limits.descriptors_max),
         "raise LimitNOFILE in the service unit (ulimit -n) and restart the broker"});
  }
  if (share(limits.maps, limits.maps_max) > kNearlyAll) {
    findings.push_back({Severity::kError, about, fmt::format("{} of {} memory maps are in use", limits.maps, limits.maps_max),
                        "raise vm.max_map_count"});
  }
  if (limits.swapped_bytes > 0) {
    findings.push_back({Severity::kWarning, about,
                        fmt::format("{} of its memory is swapped out", bytes_text(static_cast<double>(limits.swapped_bytes))),
                        "add memory or reduce the broker's memory use; set vm.swappiness=1"});
  }
  if (findings.size() == before)
    findings.push_back(
        {Severity::kOk, about,
         fmt::format("{} of {} file descriptors in use, no memory swapped out", limits.descriptors, limits.descriptors_max)});
}

}  // namespace weir::cli
