#include "weir/streams/state/epoch_encoder.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/state/spill.h"
#include "weir/streams/state/table_rows.h"

namespace weir::streams {
namespace {

constexpr int64_t kForcedImageBytes = 4 << 20;

}  // namespace

std::vector<ByteView> EncodedEpoch::record_body() const {
  std::vector<ByteView> parts;
  for (const ByteView part : record.parts()) parts.push_back(parts.empty() ? part.subspan(kFrameHeaderBytes) : part);
  return parts;
}

void EpochEncoder::resume(LogCatalog catalog, std::vector<Table*> tables, uint64_t epoch, size_t images) {
  WEIR_ASSERT(images <= kRanges && needs_catalog_, images);
  catalog_ = std::move(catalog);
  tables_ = std::move(tables);
  epoch_ = epoch;
  next_range_ = images;
  logged_state_bytes_ = state_bytes();
}

EncodedEpoch EpochEncoder::encode_epoch(EpochHeader head, bool forces_images) {
  WEIR_ASSERT(head.epoch > epoch_, head.epoch, epoch_);
  EncodedEpoch encoded{.epoch = head.epoch, .begins_cycle = next_range_ == kRanges};
  if (encoded.begins_cycle) {
    next_range_ = 0;
    credit_bytes_ = 0;
  }
  std::vector<StoredPosition> all = head.positions;
  if (std::exchange(needs_catalog_, false) || encoded.begins_cycle) {
    catalog_.epoch = epoch_;
    encoded.catalog = encode(catalog_);
  } else {
    // Both lists are in the same order. A new partition shifts the positions after it, which are then written again.
    size_t at = 0;
    std::erase_if(head.positions, [&](const StoredPosition& one) { return at < positions_.size() && positions_[at++] == one; });
    if (head.stopped.size() == stopped_) head.stopped.clear();
  }
  epoch_ = head.epoch;
  positions_ = std::move(all);
  stopped_ = std::max(stopped_, head.stopped.size());

  EpochWriter record(head);
  for (size_t number = 0; number < tables_.size(); ++number) {
    if (tables_[number]->changes() == 0) continue;
    record.begin_table(number);
    tables_[number]->take_changes([&](std::string_view key, std::optional<std::string_view> row) { record.row(key, row); });
    record.end_table();
  }
  // Whatever did not add to the state has made as many bytes of the log obsolete.
  const uint64_t before = std::exchange(logged_state_bytes_, state_bytes());
  credit_bytes_ += static_cast<int64_t>(record.size() + before) - static_cast<int64_t>(logged_state_bytes_);
  if (forces_images) credit_bytes_ = std::max(expected_image_bytes(), kForcedImageBytes);
  const Table* scanned_table = nullptr;
  encoded.outcome = catch_spill_failure([&] { add_images(record, scanned_table); });
  if (!encoded.outcome) encoded.unreadable_table = scanned_table;
  encoded.completes_cycle = next_range_ == kRanges;
  encoded.record = std::move(record).finish();
  return encoded;
}

uint64_t EpochEncoder::state_bytes() const {
  uint64_t bytes = 0;
  for (const Table* table : tables_) bytes += table->rows().data_bytes();
  return bytes;
}

int64_t EpochEncoder::expected_image_bytes() const {
  return static_cast<int64_t>(std::max<uint64_t>(logged_state_bytes_ / kRanges, image_bytes_min_));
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

}  // namespace weir::streams
