#include "weir/console/live/panel.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/codec/json.h"
#include "weir/console/json.h"

namespace weir::console {
namespace {

// "412"; of several columns, and of NULL, the JSON of all: ["a",7].
std::string key_text(const std::vector<size_t>& key, const std::vector<columnar::Value>& row) {
  if (key.size() == 1 && !row[key.front()].is_null()) return columnar::text_of(row[key.front()]);
  std::string text = "[";
  for (const size_t column : key) text += (text.size() == 1 ? "" : ",") + columnar::json_of(row[column]);
  return text + "]";
}

}  // namespace

bool Panel::update(const engine::ViewRows& found, uint64_t revision) {
  const bool is_first = history_start_ == 0 || !error_.empty();
  if (is_first) {
    rows_.clear();
    gone_.clear();
    error_.clear();
    history_start_ = changed_ = revision;
  }
  frontier_ = found.frontier;
  const RowWriter writer(found.schema);
  size_t index = 0;
  for (const std::vector<columnar::Value>& values : found.rows) {
    std::string json;
    writer.add(json, values);
    // Without a key, equal rows are told apart by counting.
    std::string key = found.key.empty() && found.rows.size() > 1 ? json : key_text(found.key, values);
    while (found.key.empty() && rows_.contains(key) && rows_[key].seen == revision) key += '+';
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
    gone_.emplace_back(revision, row->first);
    changed_ = revision;
    row = rows_.erase(row);
  }
  forget_oldest_gone();
  return changed_ == revision;
}

void Panel::forget_oldest_gone() {
  while (gone_.size() > kGoneMax) {
    history_start_ = gone_.front().first;
    gone_.pop_front();
  }
}

bool Panel::fail_with(std::string why, uint64_t revision) {
  if (error_ == why) return false;
  rows_.clear();
  gone_.clear();
  error_ = std::move(why);
  history_start_ = changed_ = revision;
  return true;
}

std::string Panel::changes_since(uint64_t seen) const {
  if (changed_ <= seen) return "";
  const bool is_reset = seen < history_start_;
  std::string text = is_reset ? "{\"reset\":true,\"rows\":[" : "{\"rows\":[";
  std::vector<const std::pair<const std::string, Row>*> changed_rows;
  for (const auto& row : rows_) {
    if (is_reset || row.second.changed > seen) changed_rows.push_back(&row);
  }
  std::ranges::sort(changed_rows, {}, [](const auto* row) { return row->second.index; });
  for (const auto* const row : changed_rows) {
    text += fmt::format("{}[{},{}]", row == changed_rows.front() ? "" : ",", codec::json_string(row->first), row->second.json);
  }
  text += "],\"gone\":[";
  for (auto gone = gone_.rbegin(); !is_reset && gone != gone_.rend() && gone->first > seen; ++gone) {
    if (rows_.contains(gone->second)) continue;  // it came back
    text += (text.ends_with('[') ? "" : ",") + codec::json_string(gone->second);
  }
  text += "]";
  if (!error_.empty()) text += ",\"error\":" + codec::json_string(error_);
  return text + "}";
}

}  // namespace weir::console
