#include "weir/console/live/dashboard_state.h"

#include <algorithm>
#include <string_view>
#include <unordered_map>

#include "weir/codec/json_writer.h"
#include "weir/console/json.h"
#include "weir/http/json_response.h"
#include "weir/http/text.h"

namespace weir::console {
namespace {

constexpr size_t kFormattedChangesMax = 4;
constexpr int64_t kAgePrecisionMs = 1000;  // a smaller change of the age alone is not sent

// A JSON array that builds `after`: each element is a new row, or a range of the rows of `before`.
std::string row_edits(const std::vector<std::string>& before, const std::vector<std::string>& after) {
  std::unordered_map<std::string_view, size_t> positions;
  for (size_t i = 0; i < before.size(); ++i) positions.emplace(before[i], i);
  codec::JsonWriter json;
  json.begin_array();
  for (size_t i = 0; i < after.size();) {
    const auto found = positions.find(after[i]);
    if (found == positions.end()) {
      json.raw(after[i++]);
      continue;
    }
    size_t end = found->second;
    for (; end < before.size() && i < after.size() && before[end] == after[i]; ++end) ++i;
    json.begin_object().field("from", found->second).field("count", end - found->second).end_object();
  }
  return json.end_array().take();
}

}  // namespace

void DashboardState::mark_changed(uint64_t revision) {
  changed_ = revision;
  formatted_.clear();
}

void DashboardState::set_definition(const engine::DashboardRows& dashboard, uint64_t revision) {
  definition_ = dashboard.definition;
  results_.clear();
  for (const engine::DashboardRows::Query& query : dashboard.queries) results_.push_back({query.id});
  mark_changed(defined_ = revision);
}

void DashboardState::set_error(const Error& error, uint64_t revision) {
  if (defined_ > 0 && definition_.empty() && error.describe() == error_.describe()) return;
  set_definition({}, revision);
  error_ = error;
}

void DashboardState::update(engine::PanelRows result, uint64_t revision) {
  History& history = results_.at(result.index);
  const engine::PanelRows& last = history.last;
  if (history.changed == 0 || result.columns != last.columns) {
    history.edits.clear();
    history.start = revision;
  } else if (result.rows != last.rows) {
    history.edits.emplace_back(revision, row_edits(last.rows, result.rows));
    if (history.edits.size() > kEditsMax) {
      history.start = history.edits.front().first;
      history.edits.pop_front();
    }
  } else if (result.warnings == last.warnings && result.error == last.error &&
             result.updated_ms - last.updated_ms < kAgePrecisionMs) {
    return;
  }
  history.last = std::move(result);
  mark_changed(history.changed = revision);
}

const std::string& DashboardState::changes_since(uint64_t seen) {
  seen = seen < defined_ ? 0 : std::min(seen, changed_);
  if (formatted_.size() >= kFormattedChangesMax && !formatted_.contains(seen)) formatted_.clear();
  std::string& text = formatted_[seen];
  if (!text.empty() || seen == changed_) return text;
  codec::JsonWriter json;
  json.begin_object();
  if (definition_.empty()) {
    json.field("error", http::sanitize_utf8(error_.message().empty() ? error_.describe() : error_.message()));
    json.field("status", http::status_of(error_.code()));
  } else if (seen == 0) {
    json.key("definition").raw(definition_);
  }
  json.key("results").begin_object();
  for (const History& history : results_) {
    if (history.changed <= seen) continue;
    const engine::PanelRows& last = history.last;
    const bool is_reset = seen < history.start;
    json.key(history.id).begin_object();
    if (is_reset) json.key("columns").raw(last.columns.empty() ? "[]" : last.columns);
    json.key("edits").begin_array();
    if (is_reset) json.raw(row_edits({}, last.rows));
    for (const auto& [revision, edits] : history.edits) {
      if (!is_reset && revision > seen) json.raw(edits);
    }
    json.end_array().field("updated",
                           last.updated_ms == 0 || !last.error.empty() ? std::nullopt : std::optional(last.updated_ms));
    json.key("warnings").array(last.warnings);
    if (!last.warnings.empty()) json.key("warning_objects").raw(json_of_warnings(last.warning_objects));
    json.field("error", null_if_empty(http::sanitize_utf8(last.error))).end_object();
  }
  return text = json.end_object().end_object().take();
}

}  // namespace weir::console
