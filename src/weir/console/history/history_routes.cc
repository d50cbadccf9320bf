#include "weir/console/history/history_routes.h"

#include <set>

#include <fmt/core.h>

#include "weir/base/amounts.h"
#include "weir/codec/json_writer.h"
#include "weir/console/history/history.h"
#include "weir/console/history/history_values.h"
#include "weir/http/json_response.h"

namespace weir::console {

namespace {

constexpr int64_t kHistoryGapMs = 2 * History::kInterval / 1ms;
constexpr std::string_view kHistoryFields[] = {"produced_rate", "consumed_rate", "lag", "lag_ms"};  // by measure

struct HistorySelection {
  const ConsoleUser& user;
  const std::string* topic;  // null for all
  const std::string* group;
  std::optional<std::set<std::string>> visible_groups = {};  // nullopt for all

  bool is_allowed(auth::Permission permission, const std::string& name) const {
    return user.access_control.is_allowed(user.caller, permission, name);
  }

  bool includes(const HistorySeries& series) const {
    const bool is_of_group = series.measure != HistorySeries::kProduced;
    if (series.topic.empty()) return group == nullptr && (is_of_group || topic == nullptr);
    if (topic != nullptr && series.topic != *topic) return false;
    if (group != nullptr && (!is_of_group || series.group != *group)) return false;
    if (is_of_group && visible_groups && !visible_groups->contains(series.group)) return false;
    return is_allowed(auth::Permission::kDescribe, series.topic);
  }

  std::vector<HistoryColumn> operator()(const std::vector<HistorySeries>& all) const {
    std::vector<HistoryColumn> columns;
    for (size_t i = 0; i < all.size(); ++i) {
      if (!includes(all[i])) continue;
      const bool is_hidden = all[i].measure == HistorySeries::kLagMs && !is_allowed(auth::Permission::kRead, all[i].topic);
      columns.push_back({i, all[i].measure, is_hidden});
    }
    return columns;
  }
};

// Inserts a point without values wherever samples are missing.
std::vector<HistoryPoint> with_history_gaps(const std::vector<HistoryPoint>& samples) {
  std::vector<HistoryPoint> points;
  for (const HistoryPoint& sample : samples) {
    const int64_t distance = points.empty() ? 0 : sample.time - points.back().time;
    if (distance > (sample.span_ms == 0 ? 1 : kHistoryGapMs)) {
      points.push_back({.time = sample.time - distance / 2});
      points.back().values.fill(HistorySeries::kUnknown);
    }
    points.push_back(sample);
  }
  return points;
}

std::string json_of_history(TimestampMs now, const std::vector<HistoryPoint>& points, const std::vector<std::string>& warnings) {
  codec::JsonWriter json;
  json.begin_object().field("now", now).key("warnings").array(warnings).key("times").begin_array();
  for (const HistoryPoint& point : points) json.value(point.time);
  json.end_array();
  for (size_t measure = 0; measure < HistorySeries::kMeasures; ++measure) {
    const bool is_rate = measure == HistorySeries::kProduced || measure == HistorySeries::kConsumed;
    json.key(kHistoryFields[measure]).begin_array();
    for (const HistoryPoint& point : points) {
      const int64_t value = known_history_value(point.values[measure]);
      if (value < 0 || (is_rate && point.span_ms <= 0))
        json.null();
      else if (is_rate && value > 0)
        json.fixed(static_cast<double>(value) * 1000 / static_cast<double>(point.span_ms), 3);
      else
        json.value(value);
    }
    json.end_array();
  }
  json.key("partial").begin_object();
  for (const HistorySeries::Measure measure : {HistorySeries::kLag, HistorySeries::kLagMs}) {
    json.key(kHistoryFields[measure]).begin_array();
    for (const HistoryPoint& point : points) json.value(is_partial_history_value(point.values[measure]));
    json.end_array();
  }
  return json.end_object().end_object().take_line();
}

}  // namespace

Task<http::Response> HistoryRoutes::get_history(http::Request request) {
  for (const auto& [name, value] : request.parameters) {
    if (name != "topic" && name != "group")
      co_return http::json_error(400, fmt::format("unknown parameter \"{}\"; supported parameters: topic, group", name));
  }
  HistorySelection selection{user_, request.parameter("topic"), request.parameter("group")};
  std::vector<std::string> warnings;
  if (user_.has_revocable_permissions()) {
    const std::optional<std::string> name = selection.group == nullptr ? std::nullopt : std::optional(*selection.group);
    const Result<admin::GroupsSnapshot> snapshot = co_await admin::read_groups(&cluster_, nullptr, name);
    if (!snapshot) co_return http::json_error(snapshot.error());
    warnings = snapshot->warnings;
    selection.visible_groups.emplace();
    for (const admin::Group& group : snapshot->groups) {
      if (group.has_offsets) selection.visible_groups->insert(group.name);
    }
  }
  const TimestampMs now = cluster_.environment().clock.wall_ms();
  Result<std::vector<HistoryPoint>> points = co_await history_.read(now, selection, request.gone);
  if (!points) co_return http::json_error(503, fmt::format("cannot read the history ({})", name_of(points.error().code())));
  const TimestampMs end = cluster_.environment().clock.wall_ms();  // a sample may have been taken during the read
  if (const size_t later = std::erase_if(*points, [end](const HistoryPoint& point) { return point.time > end; }); later > 0)
    warnings.push_back(fmt::format("the node's clock was set back, which leaves {} in the future", counted(later, "sample")));
  if (!history_.warning().empty()) warnings.push_back(history_.warning());
  co_return http::json_response(json_of_history(end, with_history_gaps(*points), warnings));
}

}  // namespace weir::console
