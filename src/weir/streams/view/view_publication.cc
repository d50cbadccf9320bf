#include "weir/streams/view/view_publication.h"

#include <algorithm>
#include <array>
#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/state/table_rows.h"
#include "weir/streams/state/table_versions.h"
#include "weir/streams/view/published_rows.h"
#include "weir/streams/view/snapshot_publisher.h"
#include "weir/streams/view/snapshot_tables.h"
#include "weir/streams/view/view.h"

namespace weir::streams {
namespace {

// The tree of so many entries is built at once.
constexpr size_t kQuickTreeEntriesMax = 4096;
constexpr uint64_t kSelectedRowsMax = 10'000;
constexpr uint64_t kSelectedSpilledRowsMax = 1000;
constexpr uint64_t kSelectedBytesMax = uint64_t{8} << 20;
// A query that reads a copy cannot use a cached plan, which costs as much as adding this many entries to a tree.
constexpr size_t kCopyingQueryWork = 512;

// Of the rows, and of the indexes.
std::array<TableVersions*, 2> versions_of_view(PublishedRows& rows) {
  return {&rows.table().rows().start_versions(), &rows.indexes().table().rows().start_versions()};
}

// Returns true if all are built.
bool build_view_versions(PublishedRows& rows) {
  return std::ranges::all_of(versions_of_view(rows), [](TableVersions* versions) {
    versions->build_step();
    return versions->is_built();
  });
}

}  // namespace

ViewPublication::ViewPublication(const View& view, PublishedRows& rows, const std::unique_ptr<PublishedRows>& previous)
    : view_(view), rows_(rows), previous_(previous) {}

ViewPublication::~ViewPublication() {
  if (publisher_ != nullptr) publisher_->remove(*this);
}

const std::string& ViewPublication::name() const { return view_.name(); }

void ViewPublication::join(std::shared_ptr<SnapshotPublisher> publisher) {
  WEIR_ASSERT(publisher_ == nullptr, name());
  publisher_ = std::move(publisher);
  publisher_->add(*this);
}

const std::shared_ptr<SnapshotPublisher>& ViewPublication::publisher() {
  if (publisher_ == nullptr) {
    join(std::make_shared<SnapshotPublisher>());
    is_alone_ = true;
  }
  return publisher_;
}

void ViewPublication::on_changed() {
  if (!is_active_) return;
  for (TableVersions* const versions : versions_of_view(rows_)) versions->sync();
  if (is_alone_) publisher_->publish();
}

size_t ViewPublication::entries_in_memory() const {
  view_.take_back_rows();
  return view_.row_table().rows().index().size() + rows_.indexes().table().rows().index().size();
}

bool ViewPublication::is_slow_to_prepare() const { return current_ == nullptr && entries_in_memory() > kQuickTreeEntriesMax; }

bool ViewPublication::may_copy(const RowSelection& selection) const {
  const Table& table = view_.row_table();
  const uint64_t rows = selection.keys.size() + std::min<uint64_t>(selection.any_rows, table.size());
  return rows <= (table.spilled_bytes() > 0 ? kSelectedSpilledRowsMax : kSelectedRowsMax) &&
         rows * table.rows().data_bytes() / std::max<size_t>(table.size(), 1) <= kSelectedBytesMax;
}

ViewSnapshotPtr ViewPublication::copy_rows(const RowSelection& selection) {
  auto readers = std::make_shared<ViewReaders>(view_.layout());
  PublishedRows copy(view_.layout());
  const auto add_row = [&](std::string_view key, std::string_view row) {
    if (readers->format.row_of(key, row).count > 0) copy.table().put(key, row);
    return copy.table().size() < selection.any_rows;
  };
  const Result<void> read = catch_spill_failure([&] {
    if (selection.any_rows > 0) view_.row_table().scan_all(add_row);
    std::string buffer;
    for (const std::string& key : selection.keys) {
      if (const std::optional<std::string_view> row = view_.row_table().peek(key, buffer)) add_row(key, *row);
    }
  });
  if (!read) return nullptr;
  copying_work_ += kCopyingQueryWork + copy.table().size();
  if (readers_ == nullptr && copying_work_ >= entries_in_memory()) publisher()->prepare_step(name());
  while (!build_view_versions(copy)) {
  }
  const auto [rows, index_entries] = versions_of_view(copy);
  SnapshotTables tables{rows->current(), index_entries->current(), {}};
  return std::make_shared<const ViewSnapshot>(std::move(readers), make_summary(false),
                                              std::make_shared<const SnapshotTables>(std::move(tables)));
}

ViewSnapshot::Summary ViewPublication::make_summary(bool is_spilled) const {
  MissingRows missing = view_.missing();
  return {view_.rows(), view_.changed_epoch(), missing.count, std::move(missing.reason), is_spilled};
}

bool ViewPublication::prepare_step() {
  view_.take_back_rows();
  is_active_ = true;
  if (readers_ == nullptr) readers_ = std::make_shared<ViewReaders>(view_.layout());
  rows_.set_top_rows(&readers_->top_rows);
  readers_->note_read();
  return current_ == nullptr && !(build_view_versions(rows_) && (previous_ == nullptr || build_view_versions(*previous_)));
}

ViewSnapshotPtr ViewPublication::make_snapshot() const {
  if (readers_ == nullptr) return nullptr;
  if (previous_ != nullptr && current_ != nullptr) return current_;
  PublishedRows& visible = previous_ != nullptr ? *previous_ : rows_;
  for (PublishedRows* const one : {&rows_, &visible}) {
    if (!std::ranges::all_of(versions_of_view(*one), &TableVersions::is_built)) return nullptr;
  }
  const auto [rows, index_entries] = versions_of_view(visible);
  SnapshotTables tables{rows->current(), index_entries->current(), visible.indexes().complete()};
  if (previous_ == nullptr) tables.position = readers_->top_rows.publish(rows_.table().size());
  ViewSnapshot::Summary summary = make_summary(tables.rows->is_spilled() || tables.index_entries->is_spilled());
  for (const ViewIndexes::Index& index : tables.indexes) summary.indexes.push_back(index.columns);
  if (current_ != nullptr && current_->summary() == summary) {
    const std::shared_ptr<const SnapshotTables> known = current_->lock();
    if (known->rows == tables.rows && known->index_entries == tables.index_entries && known->position == tables.position)
      return current_;
  }
  return std::make_shared<const ViewSnapshot>(readers_, std::move(summary),
                                              std::make_shared<const SnapshotTables>(std::move(tables)));
}

bool ViewPublication::refresh() {
  const ViewSnapshotPtr before = std::exchange(current_, make_snapshot());
  return before != current_;
}

void ViewPublication::collect() {
  for (TableVersions* const versions : versions_of_view(rows_)) versions->tree().collect();
}

bool ViewPublication::maintain(MonoTime now) {
  const std::array<TableVersions*, 2> all = versions_of_view(rows_);
  if (readers_ == nullptr) {
    if (current_ != nullptr || all[0]->tree().has_versions() || all[1]->tree().has_versions()) return false;
    rows_.table().rows().stop_versions();
    rows_.indexes().table().rows().stop_versions();
    is_active_ = false;
    return false;
  }
  if (current_ == nullptr) return prepare_step();
  readers_->top_rows.maintain(now);
  if (readers_->was_read.exchange(false)) read_at_ = now;
  if (now < read_at_ + kSnapshotIdleTime) return (readers_->needs_key_order || all[0]->has_key_runs()) && all[0]->order_step();
  rows_.set_top_rows(nullptr);
  readers_.reset();
  copying_work_ = 0;
  return false;
}

size_t ViewPublication::bytes() const {
  if (!is_active_) return 0;
  const auto [rows, index_entries] = versions_of_view(rows_);
  return rows->bytes() + index_entries->bytes() + (readers_ != nullptr ? readers_->top_rows.bytes() : 0);
}

}  // namespace weir::streams
