#include "weir/cli/record_time.h"

#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/cli/any_command.h"
#include "weir/command/units.h"

namespace weir::cli {

using command::kTimespanMaxMs;
using command::parse_number;
using command::time_meant;

std::optional<std::string> timestamp_warning(TimestampMs timestamp, TimestampMs now, std::optional<int64_t> retention_ms) {
  const std::optional<TimestampMs> meant = time_meant(timestamp, now);
  const bool has_other_unit = meant && *meant != timestamp;
  const bool is_expired = retention_ms && timestamp < now - *retention_ms;
  if (!has_other_unit && !is_expired) return std::nullopt;
  const std::string date = iso_text(timestamp);
  std::string message = fmt::format("its timestamp {} is {}", timestamp, date.ends_with('Z') ? date : "out of range");
  if (is_expired) {
    const Duration retention(std::min(*retention_ms, kTimespanMaxMs) * 1'000'000);
    const auto days = static_cast<uint64_t>(retention / std::chrono::days(1));
    message += fmt::format(": the topic's retention is {}, so the record will be deleted soon",
                           days > 1 ? counted(days, "day") : duration_text(retention));
  }
  if (has_other_unit)
    message += fmt::format("\ntimestamps are in milliseconds since 1970; did you mean {}, {}?", *meant, iso_text(*meant));
  return message;
}

std::optional<int64_t> time_retention_ms(const admin::Options& options) {
  if (!admin::option_of(options, "cleanup.policy").contains("delete")) return std::nullopt;
  if (admin::option_of(options, "message.timestamp.type") == "LogAppendTime") return std::nullopt;
  const Result<int64_t> retention = parse_number<int64_t>(admin::option_of(options, "retention.ms"), {0});
  return retention ? std::optional(*retention) : std::nullopt;
}

Task<std::optional<int64_t>> fetch_retention_ms(ClientContext& context, std::string topic) {
  const auto entries =
      co_await context.admin.describe_configs({client::ResourceType::kTopic, std::move(topic)}, context.patience());
  co_return entries ? time_retention_ms(admin::options_of(*entries)) : std::nullopt;
}

}  // namespace weir::cli
