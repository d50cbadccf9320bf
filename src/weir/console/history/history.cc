#include "weir/console/history/history.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "weir/base/parse_prefix.h"

namespace weir::console {

namespace {

constexpr std::string_view kHistoryFileSuffix = ".history";
constexpr uint64_t kHistoryFileBytesMax = 32 << 20;  // the next sample starts another file
constexpr size_t kHistoryHoursKept = 30;

TimestampMs history_file_start(const std::string& name) { return parse_prefix<TimestampMs>(name); }

// A file from the future remains after the clock has been corrected.
bool is_expired_history_file(const std::string& name, TimestampMs now) {
  const TimestampMs start = history_file_start(name);
  return start < now - History::kRetentionMs - History::kFileSpanMs || start > now + History::kRetentionMs;
}

// `now` may be wrong, so the latest kHistoryHoursKept hours that have files are kept even if they appear to have expired.
std::vector<runtime::DirEntry> history_files_to_delete(std::vector<runtime::DirEntry> files, TimestampMs now) {
  const auto hour_of = [](const runtime::DirEntry& file) { return history_file_start(file.name) / History::kFileSpanMs; };
  std::erase_if(files, [](const runtime::DirEntry& file) { return !file.name.ends_with(kHistoryFileSuffix); });
  std::set<int64_t> kept;
  for (const runtime::DirEntry& file : files) {
    kept.insert(hour_of(file));
    if (kept.size() > kHistoryHoursKept) kept.erase(kept.begin());
  }
  std::erase_if(files, [&](const runtime::DirEntry& file) {
    return kept.contains(hour_of(file)) || !is_expired_history_file(file.name, now);
  });
  return files;
}

}  // namespace

Task<void> History::record(client::Cluster* cluster, runtime::StopToken stop) {
  for (uint64_t samples = 0;; ++samples) {
    (void)co_await runtime::sleep_until(env_.executor, env_.executor.now() + (samples < 2 ? kFirstInterval : kInterval), stop);
    if (stop.stop_requested()) co_return;
    const Result<void> taken = co_await take_sample(cluster, stop);
    warning_.clear();
    if (!taken) {
      warning_ = fmt::format("the last sample could not be taken or stored ({})", name_of(taken.error().code()));
      sampled_at_.reset();
    } else if (sampler_.is_truncated()) {
      warning_ = fmt::format("only the first {} topics and {} pairs of a group and a topic are recorded, so totals are unknown",
                             HistorySampler::kTopicsMax, HistorySampler::kSubscriptionsMax);
    }
  }
}

Task<Result<void>> History::take_sample(client::Cluster* cluster, runtime::StopToken stop) {
  // Unlike the other requests, this one can be cancelled, so an unreachable cluster does not delay a shutdown.
  const auto reached = co_await cluster->refresh({}, {admin::within(*cluster).deadline, stop});
  if (!reached) co_return fail(reached.error());
  WEIR_CO_TRY(const admin::GroupsSnapshot snapshot, co_await admin::read_groups(cluster, &record_times_));
  if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  const MonoTime now = env_.executor.now();
  const TimestampMs time = env_.clock.wall_ms();
  const admin::PartitionOffsets ends =
      co_await admin::read_offsets(cluster, &snapshot.topics, admin::query_all(snapshot.topics, client::kLatest));
  const int64_t span_ms = (now - std::exchange(sampled_at_, now).value_or(now)) / 1ms;
  co_return co_await append(time, span_ms, sampler_.sample(snapshot, ends));
}

Task<Result<void>> History::append(TimestampMs now, int64_t span_ms, HistoryValues values) {
  std::optional<CurrentFile> current = std::exchange(file_, std::nullopt);
  if (!current || now < current->start || now - current->start >= kFileSpanMs || current->size >= kHistoryFileBytesMax) {
    WEIR_CO_CHECK(co_await env_.disk.create_directories(dir_));
    WEIR_CO_TRY(const std::vector<runtime::DirEntry> entries, co_await env_.disk.list(dir_));
    const std::vector<runtime::DirEntry> expired = history_files_to_delete(entries, now);
    for (const runtime::DirEntry& entry : expired) {
      WEIR_CO_CHECK(co_await env_.disk.remove(fmt::format("{}/{}", dir_, entry.name)));
    }
    current = CurrentFile{now, 0, {}};
  }
  const std::string path = fmt::format("{}/{:013}{}", dir_, current->start, kHistoryFileSuffix);
  const runtime::OpenMode mode = current->size == 0 ? runtime::OpenMode::kCreateNew : runtime::OpenMode::kReadWrite;
  WEIR_CO_TRY(const std::unique_ptr<runtime::File> file, co_await env_.disk.open(path, mode));
  const std::string lines = current->encoder.encode(now, span_ms, values);
  const ByteView part = as_bytes(lines);
  WEIR_CO_CHECK(co_await file->write_at(current->size, {&part, 1}));
  current->size += lines.size();
  file_ = std::move(current);
  co_return Result<void>();
}

Task<Result<std::vector<HistoryPoint>>> History::read(TimestampMs now, Selector select, runtime::StopToken stop) {
  std::vector<HistoryPoint> points;
  if (!is_enabled()) co_return points;
  WEIR_CO_CHECK(co_await reading_.acquire(env_.executor, 1, Deadline::never(), stop));
  const runtime::HeldPermit held(reading_);
  const Result<std::vector<runtime::DirEntry>> entries = co_await env_.disk.list(dir_);
  if (!entries && entries.error().code() == ErrorCode::kNotFound) co_return points;
  if (!entries) co_return fail(entries.error());
  for (const runtime::DirEntry& entry : *entries) {
    if (!entry.name.ends_with(kHistoryFileSuffix) || is_expired_history_file(entry.name, now)) continue;
    const std::string path = fmt::format("{}/{}", dir_, entry.name);
    const Result<Bytes> bytes = co_await runtime::read_file(env_.disk, path, 2 * kHistoryFileBytesMax);
    if (!bytes && bytes.error().code() == ErrorCode::kNotFound) continue;
    if (!bytes) co_return fail(bytes.error());
    const auto series = co_await env_.offload.run(env_.executor, [&] { return history_series(as_text(*bytes)); });
    const std::vector<HistoryColumn> columns = select(series);
    const auto more = co_await env_.offload.run(env_.executor, [&] { return history_points(as_text(*bytes), columns); });
    for (const HistoryPoint& point : more) {
      if (point.time > now - kRetentionMs) points.push_back(point);
    }
  }
  // Samples are out of order after the clock has been set back.
  std::ranges::sort(points, {}, &HistoryPoint::time);
  points.erase(std::ranges::unique(points, {}, &HistoryPoint::time).begin(), points.end());
  co_return points;
}

}  // namespace weir::console
