#include "weir/streams/job/input/view_versions.h"

#include <algorithm>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "weir/streams/cut.h"

namespace weir::streams {
namespace {

// Of older versions only those with a marked cut are kept, up to twice this number in total.
constexpr size_t kRecentViewVersions = 256;

size_t version_row_bytes(const ViewVersions::Row& row) {
  return sizeof row + row.key.size() + (row.value ? row.value->size() : 0);
}

bool has_marked_cut(const InputProgress& progress) {
  return std::ranges::any_of(progress.cuts,
                             [](const auto& one) { return one.second != nullptr && one.second->marked == one.second->number; });
}

}  // namespace

void ViewVersions::add_row(Row row) {
  bytes_ += version_row_bytes(rows_.emplace_back(std::move(row)));
  ++new_rows_;
}

void ViewVersions::add(Version version) {
  version.rows = std::exchange(new_rows_, 0);
  waiting_.push_back(std::move(version));
  if (waiting_.size() <= kRecentViewVersions) return;
  auto merged = waiting_.end() - kRecentViewVersions;
  if (has_marked_cut(merged->progress)) {
    if (waiting_.size() <= 2 * kRecentViewVersions) return;
    merged = waiting_.begin();
  }
  std::next(merged)->rows += merged->rows;
  std::next(merged)->arrived_after = merged->arrived_after;
  waiting_.erase(merged);
}

void ViewVersions::clear() {
  for (; rows_.size() > current_rows_; rows_.pop_back()) bytes_ -= version_row_bytes(rows_.back());
  waiting_.clear();
  new_rows_ = 0;
}

void ViewVersions::reset(Version version) {
  current_rows_ = 0;
  clear();
  current_ = std::move(version);
}

const ViewVersions::Version* ViewVersions::next_change() const {
  const auto found = std::ranges::find_if(waiting_, [](const Version& version) { return version.rows > 0; });
  return found == waiting_.end() ? nullptr : &*found;
}

void ViewVersions::advance(size_t count) {
  for (; count > 0; --count, waiting_.pop_front()) {
    current_ = std::move(waiting_.front());
    current_rows_ += current_.rows;
  }
}

std::vector<ViewVersions::Row> ViewVersions::take_current_rows() {
  std::vector<bool> is_last(std::exchange(current_rows_, 0));
  std::unordered_set<std::string_view> keys;
  for (size_t row = is_last.size(); row-- > 0;) is_last[row] = keys.insert(rows_[row].key).second;
  std::vector<Row> taken;
  for (const bool is_taken : is_last) {
    bytes_ -= version_row_bytes(rows_.front());
    if (is_taken) taken.push_back(std::move(rows_.front()));
    rows_.pop_front();
  }
  return taken;
}

}  // namespace weir::streams
