#include "weir/cli/consume_range.h"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

#include "weir/cli/any_command.h"

namespace weir::cli {
namespace {

constexpr std::string_view kEarlierRecordsDeleted = "; earlier records have been deleted by retention or delete-records";

// `partitions` have records, and `until` is an offset or a time.
std::string until_before_start(const When& until, const std::vector<PartitionBounds>& partitions) {
  const bool has_deleted = std::ranges::any_of(partitions, [](const PartitionBounds& one) { return one.start > Offset(0); });
  const std::string_view cause = has_deleted ? kEarlierRecordsDeleted : "";
  if (until.kind == When::Kind::kOffset) {
    return fmt::format("--until {} is not after the log start offset {}{}", until.value,
                       std::ranges::min(partitions, {}, &PartitionBounds::start).start, cause);
  }
  return fmt::format("--until {} is not after the first record, which is from {}{}", iso_text(until.value),
                     iso_text(std::ranges::min(partitions, {}, &PartitionBounds::until_timestamp).until_timestamp), cause);
}

}  // namespace

std::optional<std::string> explain_empty_range(const When& from, const std::optional<When>& until,
                                               const std::vector<PartitionBounds>& partitions) {
  std::vector<PartitionBounds> filled = partitions;
  std::erase_if(filled, [](const PartitionBounds& one) { return one.start >= one.end; });
  const bool has_until = until && until->kind != When::Kind::kEnd;
  if (filled.empty()) {
    if (std::ranges::any_of(partitions, [](const PartitionBounds& one) { return one.start > Offset(0); }))
      return "all records have been deleted by retention or delete-records";
    if (has_until) return "the log is empty";
    return std::nullopt;
  }
  if (until && has_until) {
    const auto stops_at_start = [](const PartitionBounds& one) { return one.until <= one.start; };
    if (std::ranges::all_of(filled, stops_at_start)) return until_before_start(*until, filled);
    if (from.kind == until->kind && from.value >= until->value) return "--from is not before --until";
    return "there are no records between --from and --until";
  }
  if (from.kind == When::Kind::kTime) return fmt::format("there are no records at or after {}", iso_text(from.value));
  return "--from is at the end of the log; use --follow to wait for new records";
}

std::optional<std::string> explain_deleted_start(const When& from, const std::vector<PartitionBounds>& partitions) {
  // Offset 0 is the usual way to name the beginning.
  if (from.kind != When::Kind::kOffset || from.value == 0 || partitions.empty()) return std::nullopt;
  const Offset start = std::ranges::max(partitions, {}, &PartitionBounds::start).start;
  if (start <= Offset(from.value)) return std::nullopt;
  return fmt::format("--from {} is before the log start offset {}{}", from.value, start, kEarlierRecordsDeleted);
}

}  // namespace weir::cli
