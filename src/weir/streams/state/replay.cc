#include "weir/streams/state/replay.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/streams/state/spill.h"
#include "weir/streams/state/table_rows.h"

namespace weir::streams {

void Replay::resume(const LogProgress& progress) {
  is_complete_.set();
  pending_catalog_ = progress.catalog;
  apply_header(progress.head);
  pending_catalog_ = progress.pending_catalog;
  images_ = progress.images;
  bytes_ = progress.bytes;
}

LogProgress Replay::progress() const {
  EpochHeader head{.epoch = epoch_, .now = now_, .watermark = watermark_, .positions = {}, .stopped = {}};
  head.source_watermarks = source_watermarks_;
  for (const auto& [key, stored] : positions_) head.positions.push_back(stored);
  for (const auto& [dataflow, reason] : stopped_) head.stopped.push_back({dataflow, reason});
  return {catalog_, std::move(head), images_, bytes_, pending_catalog_};
}

Result<bool> Replay::apply_some(FrameCursor& frame, size_t rows_max) {
  Result<bool> read;
  WEIR_CHECK(catch_spill_failure([&] {
    read = frame.read(*this, rows_max);
    restore_queued();
  }));
  return read;
}

void Replay::defer(size_t table) {
  is_deferred_.resize(tables_.size());
  is_deferred_[table] = true;
}

Result<void> Replay::catalog(LogCatalog catalog) {
  if (epoch_ == 0 && catalog.epoch == 0) is_complete_.set();
  pending_catalog_ = std::move(catalog);
  return {};
}

void Replay::apply_pending_catalog() {
  catalog_ = std::move(*pending_catalog_);
  pending_catalog_.reset();
  numbered_.clear();
  stored_tables_ = 0;
  for (const LogCatalog::DataflowState& dataflow : catalog_.dataflows) {
    for (const std::string& name : dataflow.tables) {
      size_t found = kUnexpected;
      size_t number = 0;
      for (const LogCatalog::DataflowState& expected : expected_.dataflows) {
        for (const std::string& table : expected.tables) {
          if (expected.name == dataflow.name && table == name) found = number;
          ++number;
        }
      }
      numbered_.push_back(found);
      if (found != kUnexpected) ++stored_tables_;
    }
  }
  // The first epoch after a catalog repeats all positions and all stopped dataflows.
  positions_.clear();
  stopped_.clear();
}

void Replay::part() {
  if (pending_catalog_) apply_pending_catalog();
  section_ = Section::kChanges;
  has_all_ranges_ = is_complete_.all();
}

Result<void> Replay::epoch(EpochHeader head) {
  if (head.epoch <= epoch_) {
    return fail(ErrorCode::kMalformedFile, fmt::format("epoch {} is out of order after epoch {}", head.epoch, epoch_));
  }
  apply_header(std::move(head));
  return {};
}

void Replay::apply_header(EpochHeader head) {
  part();
  epoch_ = head.epoch;
  watermark_ = head.watermark;
  source_watermarks_ = std::move(head.source_watermarks);
  now_ = head.now;
  for (const StoredPosition& stored : head.positions) positions_[{stored.position.source, stored.position.partition}] = stored;
  for (StoppedDataflow& dataflow : head.stopped) stopped_[dataflow.dataflow] = std::move(dataflow.reason);
}

void Replay::row(size_t table, std::string_view key, std::optional<std::string_view> row) {
  if (table >= numbered_.size() || numbered_[table] == kUnexpected || tables_[numbered_[table]] == nullptr) return;
  const bool is_needed =
      section_ == Section::kChanges ? has_all_ranges_ || is_complete_[Table::range_of(key)] : section_ == Section::kFirstImage;
  if (!is_needed) return;
  constexpr size_t kQueuedRowsMax = 64;
  if (queued_.table != numbered_[table] || queued_.keys.size() == kQueuedRowsMax) restore_queued();
  queued_.table = numbered_[table];
  queued_.keys.push_back(key);
  queued_.rows.push_back(row);
}

void Replay::restore_queued() {
  if (queued_.keys.empty()) return;
  if (!is_deferred_.empty() && is_deferred_[queued_.table]) {
    deferred_.push_back(queued_);
  } else {
    Table& table = *tables_[queued_.table];
    table.prefetch(queued_.keys);
    for (size_t i = 0; i < queued_.keys.size(); ++i) table.rows().restore(queued_.keys[i], queued_.rows[i]);
  }
  queued_.keys.clear();
  queued_.rows.clear();
}

void Replay::image(size_t range) {
  images_ = images_ % kRanges + 1;  // a copy in a topic does not mark where the cycles of its origin began
  section_ = range < kRanges && !is_complete_[range] ? Section::kFirstImage : Section::kLaterImage;
  if (section_ == Section::kFirstImage) is_complete_.set(range);
}

Recovered Replay::recovered() const {
  return {.epoch = epoch_,
          .watermark = watermark_,
          .now = now_,
          .positions = positions(),
          .stopped = stopped(),
          .source_watermarks = source_watermarks(),
          .files = {},
          .images = images_,
          .bytes = bytes_};
}

std::vector<StoredPosition> Replay::positions() const {
  std::vector<StoredPosition> positions;
  for (const auto& [key, stored] : positions_) {
    if (key.first >= catalog_.sources.size()) continue;
    const auto same = std::ranges::find(expected_.sources, catalog_.sources[key.first].name, &LogCatalog::Source::name);
    if (same == expected_.sources.end()) continue;
    positions.push_back(stored);
    positions.back().position.source = static_cast<size_t>(same - expected_.sources.begin());
  }
  return positions;
}

std::vector<StoppedDataflow> Replay::stopped() const {
  std::vector<StoppedDataflow> stopped;
  for (const auto& [dataflow, reason] : stopped_) {
    if (dataflow >= catalog_.dataflows.size()) continue;
    const auto same = std::ranges::find(expected_.dataflows, catalog_.dataflows[dataflow].name, &LogCatalog::DataflowState::name);
    if (same != expected_.dataflows.end()) stopped.push_back({static_cast<size_t>(same - expected_.dataflows.begin()), reason});
  }
  return stopped;
}

std::vector<TimestampUs> Replay::source_watermarks() const {
  std::vector<TimestampUs> watermarks;
  for (const LogCatalog::Source& source : expected_.sources) {
    const auto stored = std::ranges::find(catalog_.sources, source.name, &LogCatalog::Source::name);
    const auto number = static_cast<size_t>(stored - catalog_.sources.begin());
    if (stored == catalog_.sources.end())
      watermarks.push_back(kNoTime);
    else
      watermarks.push_back(number < source_watermarks_.size() ? source_watermarks_[number] : watermark_);
  }
  return watermarks;
}

Result<void> Replay::check() const {
  if (epoch_ == 0) return {};
  for (const LogCatalog::DataflowState& dataflow : expected_.dataflows) {
    const auto stored = std::ranges::find(catalog_.dataflows, dataflow.name, &LogCatalog::DataflowState::name);
    if (stored == catalog_.dataflows.end()) {
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("\"{}\" has no stored state, but its job has already read records", dataflow.name));
    }
    if (!dataflow.plan_text.empty() && stored->plan_text != dataflow.plan_text) {
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("the stored state of \"{}\" belongs to a different plan", dataflow.name));
    }
  }
  // A source without stored positions was not read by any of these dataflows.
  for (const StoredPosition& stored : positions()) {
    const LogCatalog::Source& source = expected_.sources[stored.position.source];
    const auto before = std::ranges::find(catalog_.sources, source.name, &LogCatalog::Source::name);
    if (before->topic == source.topic) continue;
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("source \"{}\" reads topic \"{}\", but the stored state belongs to topic \"{}\"", source.name,
                            source.topic, before->topic));
  }
  return {};
}

Result<Recovered> recovered_from(const LogProgress& progress, const LogCatalog& expected) {
  const std::vector<Table*> no_tables;
  Replay replay(expected, no_tables);
  replay.resume(progress);
  WEIR_CHECK(replay.check());
  return replay.recovered();
}

}  // namespace weir::streams
