#include "weir/streams/state/epoch_encoder.h"

#include <algorithm>
#include <utility>

#include <numeric>
#include "weir/base/assert.h"
#include "weir/streams/state/spill.h"
#include "weir/streams/state/table_rows.h"

namespace weir::streams {
namespace {

constexpr int64_t kForcedImageBytes = 4 << 20;
// Incremental checkpoints alone keep the log within four times a state of constant size.
constexpr uint64_t kOversizedLogFactor = 5;
constexpr uint64_t kOversizedLogBytesMin = 1 << 20;
// The current cycle has obsolete rows, so the next one must be completed too.
constexpr int kCompactedCyclesMax = 2;

}  // namespace

std::vector<ByteView> EncodedEpoch::record_body() const {
  std::vector<ByteView> parts;
  for (const ByteView part : record.parts()) parts.push_back(parts.empty() ? part.subspan(kFrameHeaderBytes) : part);
  return parts;
}

void TakenChanges::take() {
  table->take_changes([this](std::string_view key, std::optional<std::string_view> row) { append_logged_row(rows, key, row); });
}

void EpochEncoder::resume(LogCatalog catalog, std::vector<Table*> tables, uint64_t epoch, size_t images, CycleBytes bytes) {
  WEIR_ASSERT(images <= kRanges && needs_catalog_, images);
  catalog_ = std::move(catalog);
  tables_ = std::move(tables);
  epoch_ = epoch;
  next_range_ = images;
  bytes_ = bytes;
  logged_bytes_.clear();
  for (const Table* table : tables_) logged_bytes_.push_back(table->rows().data_bytes());
}

uint64_t EpochEncoder::state_bytes() const { return std::reduce(logged_bytes_.begin(), logged_bytes_.end()); }

bool EpochEncoder::is_oversized() const {
  const uint64_t log_bytes = bytes_.previous + bytes_.current;
  return log_bytes > kOversizedLogBytesMin && log_bytes - kOversizedLogBytesMin > kOversizedLogFactor * state_bytes();
}

void EpochEncoder::begin_compaction() { compacted_cycles_left_ = kCompactedCyclesMax; }

EncodedEpoch EpochEncoder::begin_frames() {
  EncodedEpoch encoded{.epoch = epoch_, .begins_cycle = next_range_ == kRanges && !has_parts_};
  if (encoded.begins_cycle) {
    next_range_ = 0;
    credit_bytes_ = 0;
    bytes_.begin_cycle();
    if (is_compacting()) compacted_cycles_left_ = is_oversized() ? compacted_cycles_left_ - 1 : 0;
  }
  if (std::exchange(needs_catalog_, false) || encoded.begins_cycle) {
    catalog_.epoch = epoch_;
    encoded.catalog = encode(catalog_);
    is_after_catalog_ = true;
  }
  return encoded;
}

EncodedEpoch EpochEncoder::encode_part(std::span<Table* const> changed) {
  EncodedEpoch encoded = begin_frames();
  has_parts_ = true;
  EpochWriter record;
  for (size_t table = 0; table < tables_.size(); ++table) {
    if (std::ranges::count(changed, tables_[table]) > 0) add_changes(record, table);
  }
  credit_bytes_ += static_cast<int64_t>(record.size());
  finish_frames(std::move(record), encoded);
  return encoded;
}

EncodedEpoch EpochEncoder::encode_epoch(EpochHeader head, bool forces_images, std::span<TakenChanges> taken) {
  WEIR_ASSERT(head.epoch > epoch_, head.epoch, epoch_);
  EncodedEpoch encoded = begin_frames();
  encoded.epoch = head.epoch;
  has_parts_ = false;
  std::vector<StoredPosition> all = head.positions;
  if (!std::exchange(is_after_catalog_, false)) {
    // Both lists are in the same order. A new partition shifts the positions after it, which are then written again.
    size_t at = 0;
    std::erase_if(head.positions, [&](const StoredPosition& one) { return at < positions_.size() && positions_[at++] == one; });
    if (head.stopped.size() == stopped_) head.stopped.clear();
  }
  epoch_ = head.epoch;
  positions_ = std::move(all);
  stopped_ = std::max(stopped_, head.stopped.size());

  EpochWriter record(head);
  for (size_t table = 0; table < tables_.size(); ++table) add_changes(record, table, taken);
  credit_bytes_ += static_cast<int64_t>(record.size());
  if (forces_images || is_compacting()) credit_bytes_ = std::max({credit_bytes_, expected_image_bytes(), kForcedImageBytes});
  finish_frames(std::move(record), encoded);
  encoded.completes_cycle = next_range_ == kRanges;
  return encoded;
}

void EpochEncoder::add_changes(EpochWriter& record, size_t table, std::span<TakenChanges> taken) {
  const auto earlier = std::ranges::find(taken, tables_[table], &TakenChanges::table);
  if (tables_[table]->changes() == 0 && earlier == taken.end()) return;
  record.begin_table(table);
  if (earlier != taken.end()) record.rows(std::move(earlier->rows));
  tables_[table]->take_changes([&](std::string_view key, std::optional<std::string_view> row) { record.row(key, row); });
  record.end_table();
  // The bytes of a record that do not add to the state have made as many bytes of the log obsolete.
  const uint64_t before = std::exchange(logged_bytes_[table], tables_[table]->rows().data_bytes());
  credit_bytes_ += static_cast<int64_t>(before) - static_cast<int64_t>(logged_bytes_[table]);
}

void EpochEncoder::finish_frames(EpochWriter record, EncodedEpoch& encoded) {
  const Table* scanned_table = nullptr;
  encoded.outcome = catch_spill_failure([&] { add_images(record, scanned_table); });
  if (!encoded.outcome) encoded.unreadable_table = scanned_table;
  encoded.record = std::move(record).finish();
  bytes_.current += encoded.record.size();
}

int64_t EpochEncoder::expected_image_bytes() const {
  return static_cast<int64_t>(std::max<uint64_t>(state_bytes() / kRanges, image_bytes_min_));
}

void EpochEncoder::add_images(EpochWriter& record, const Table*& scanned_table) {
  const int64_t expected = expected_image_bytes();
  for (; next_range_ < kRanges && credit_bytes_ >= expected; ++next_range_) {
    const size_t before = record.size();
    record.begin_image(next_range_);
    for (size_t number = 0; number < tables_.size(); ++number) {
      bool is_begun = false;
      scanned_table = tables_[number];
      tables_[number]->scan_range(next_range_, [&](std::string_view key, std::string_view row) {
        if (!is_begun) record.begin_table(number);
        is_begun = true;
        record.row(key, row);
        return true;
      });
      if (is_begun) record.end_table();
    }
    credit_bytes_ -= static_cast<int64_t>(std::max(record.size() - before, image_bytes_min_));
  }
}

CheckpointEncoder::CheckpointEncoder(LogCatalog catalog, std::vector<Table*> tables, EpochHeader head) : head_(std::move(head)) {
  for (Table* const table : tables) {
    if (table->changes() > 0) table->take_changes([](std::string_view, std::optional<std::string_view>) {});
  }
  // After epoch 0 the tables would count as empty, and a reader would skip the images.
  head_.epoch = std::max<uint64_t>(head_.epoch, 1);
  encoder_.resume(std::move(catalog), std::move(tables), head_.epoch, kRanges);
}

Result<EncodedEpoch> CheckpointEncoder::next() {
  ++head_.epoch;
  EncodedEpoch encoded = encoder_.encode_epoch(head_, true);
  if (!encoded.outcome) return fail(encoded.outcome.error());
  is_done_ = encoded.completes_cycle;
  return encoded;
}

}  // namespace weir::streams
