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
  MissingRows missing = view_.missing();
  ViewSnapshot::Summary summary{visible.size(), view_.changed_epoch(), missing.count, std::move(missing.reason),
                                tables.rows->is_spilled() || tables.index_entries->is_spilled()};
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
  readers_->top_rows.maintain(now);
  if (readers_->was_read.exchange(false)) read_at_ = now;
  if (now < read_at_ + kSnapshotIdleTime) return (readers_->needs_key_order || all[0]->has_key_runs()) && all[0]->order_step();
  rows_.set_top_rows(nullptr);
  readers_.reset();
  return false;
}

size_t ViewPublication::bytes() const {
  const auto [rows, index_entries] = versions_of_view(rows_);
  return rows->bytes() + index_entries->bytes() + (readers_ != nullptr ? readers_->top_rows.bytes() : 0);
}

}  // namespace weir::streams
