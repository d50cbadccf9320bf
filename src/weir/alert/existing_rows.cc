#include "weir/alert/existing_rows.h"

#include <algorithm>
#include <string>

#include "weir/alert/metadata_table.h"

namespace weir::alert {
namespace {

constexpr std::string_view kExistingBeforeKey = "existing before";
constexpr std::string_view kCaughtUpTickKey = "caught up";
constexpr std::string_view kSnapshotTicksKey = "snapshot ticks";
// Each edit adds one, which matters until the delay of its rows has expired.
constexpr size_t kSnapshotTicksMax = 100;

}  // namespace

void ExistingRows::inherit(const ExistingRows& predecessor) {
  for (const std::string_view key : {kExistingBeforeKey, kSnapshotTicksKey}) {
    if (const auto value = predecessor.metadata_.find(key)) metadata_.put(key, *value);
  }
}

std::optional<TimestampUs> ExistingRows::start(TimestampUs now) {
  if (!find_metadata(metadata_, kExistingBeforeKey))
    put_metadata(metadata_, kExistingBeforeKey, definition_.built_us == 0 ? now : definition_.built_us);
  return definition_.notifies_existing ? std::nullopt : find_metadata(metadata_, kExistingBeforeKey);
}

void ExistingRows::on_snapshot(TimestampUs tick) {
  std::string ticks;
  append_time(ticks, tick);
  ticks += metadata_.find(kSnapshotTicksKey).value_or("").substr(0, (kSnapshotTicksMax - 1) * kTimeBytes);
  metadata_.put(kSnapshotTicksKey, ticks);
}

void ExistingRows::on_tick_without_records(TimestampUs tick, const streams::Frontier& at) {
  if (find_metadata(metadata_, kCaughtUpTickKey)) return;
  if (std::ranges::all_of(at.inputs, &streams::Watermark::is_at_end)) put_metadata(metadata_, kCaughtUpTickKey, tick);
}

bool ExistingRows::contains(TimestampUs appeared, bool is_live) const {
  if (is_live && appeared >= find_metadata(metadata_, kCaughtUpTickKey).value_or(INT64_MAX)) return false;
  for (std::string_view ticks = metadata_.find(kSnapshotTicksKey).value_or(""); !ticks.empty(); ticks.remove_prefix(kTimeBytes)) {
    if (time_of(ticks) == appeared) return true;
  }
  return appeared <= find_metadata(metadata_, kExistingBeforeKey).value_or(streams::kNoTime);
}

}  // namespace weir::alert
