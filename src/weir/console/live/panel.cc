#include "weir/console/live/panel.h"

#include <algorithm>

#include "weir/codec/json_writer.h"
#include "weir/console/json.h"

namespace weir::console {
namespace {

// "412". A multi-column or NULL key is a JSON array: ["a",7].
std::string key_text(const std::vector<size_t>& key, const std::vector<columnar::Value>& row) {
  if (key.size() == 1 && !row[key.front()].is_null()) return columnar::text_of(row[key.front()]);
  codec::JsonWriter json;
  json.begin_array();
  for (const size_t column : key) json.raw(columnar::json_of(row[column]));
  return json.end_array().take();
}

}  // namespace

bool Panel::update(const engine::ViewRows& result, uint64_t revision) {
  const bool is_first = history_start_ == 0 || !error_.empty();
  if (is_first) {
    rows_.clear();
    deletions_.clear();
    error_.clear();
    history_start_ = changed_ = revision;
  }
  frontier_ = result.frontier;
  const RowWriter writer(result.schema);
  size_t index = 0;
  for (const std::vector<columnar::Value>& values : result.rows) {
    std::string json;
    writer.add(json, values);
    // Without a key, duplicate rows are distinguished by a suffix.
    std::string key = result.key.empty() && result.rows.size() > 1 ? json : key_text(result.key, values);
    while (result.key.empty() && rows_.contains(key) && rows_[key].seen == revision) key += '+';
    Row& row = rows_[std::move(key)];
    row.seen = revision;
    row.index = index++;
    if (row.json == json) continue;
    row.json = std::move(json);
    row.changed = changed_ = revision;
  }
  for (auto row = rows_.begin(); row != rows_.end();) {
    if (row->second.seen == revision) {
      ++row;
      continue;
    }
    deletions_.emplace_back(revision, row->first);
    changed_ = revision;
    row = rows_.erase(row);
  }
  trim_deletions();
  return changed_ == revision;
}

void Panel::trim_deletions() {
  while (deletions_.size() > kDeletionsMax) {
    history_start_ = deletions_.front().first;
    deletions_.pop_front();
  }
}

bool Panel::set_error(std::string message, uint64_t revision) {
  if (error_ == message) return false;
  rows_.clear();
  deletions_.clear();
  error_ = std::move(message);
  history_start_ = changed_ = revision;
  return true;
}

std::string Panel::changes_since(uint64_t seen) const {
  if (changed_ <= seen) return "";
  const bool is_reset = seen < history_start_;
  const std::pair revisions(is_reset ? 0 : seen, changed_);
  if (revisions == formatted_revisions_) return formatted_;
  codec::JsonWriter json;
  json.begin_object();
  if (is_reset) json.field("reset", true);
  std::vector<const std::pair<const std::string, Row>*> changed_rows;
  for (const auto& row : rows_) {
    if (is_reset || row.second.changed > seen) changed_rows.push_back(&row);
  }
  std::ranges::sort(changed_rows, {}, [](const auto* row) { return row->second.index; });
  json.key("rows").begin_array();
  for (const auto* const row : changed_rows) json.begin_array().value(row->first).raw(row->second.json).end_array();
  json.end_array();
  std::vector<std::string_view> deleted;
  for (auto deletion = deletions_.rbegin(); !is_reset && deletion != deletions_.rend() && deletion->first > seen; ++deletion) {
    if (rows_.contains(deletion->second)) continue;  // reinserted since
    deleted.emplace_back(deletion->second);
  }
  json.key("deleted").array(deleted);
  if (!error_.empty()) json.field("error", error_);
  formatted_revisions_ = revisions;
  return formatted_ = json.end_object().take();
}

}  // namespace weir::console
