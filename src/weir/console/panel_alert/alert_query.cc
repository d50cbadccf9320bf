#include "weir/console/panel_alert/alert_query.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/text.h"
#include "weir/codec/json_writer.h"
#include "weir/console/panel_alert/bound_query.h"
#include "weir/sql/parser/lexer.h"
#include "weir/sql/parser/print.h"

namespace weir::console {
namespace panel_sql {
namespace {

using Names = std::vector<std::string>;
using Columns = std::vector<WatchedColumn>;
using columnar::TypeKind;
using sql::ColumnRole;
using sql::print_name;
using sql::print_string;

constexpr int64_t kOneDayMs = 86'400'000;
// A condition on now() before the search for the latest record would keep every record in memory, so it applies to these only.
constexpr int kNewestRows = 100;
constexpr int kNullRowsMin = 3;  // so that one empty cell after a pause does not fire
constexpr std::string_view kOffsetColumn = "_offset";

std::unexpected<Error> problem(std::string text) { return fail(ErrorCode::kInvalidArgument, std::move(text)); }

Names merged(Names names, const Names& more) {
  for (const std::string& name : more) {
    if (!std::ranges::contains(names, name)) names.push_back(name);
  }
  return names;
}

std::string unused_name(std::string name, const Names& taken) {
  while (std::ranges::contains(taken, name)) name += '_';
  return name;
}

// The quoted `names`, followed by `expressions`.
std::string list(Names names, const Names& expressions = {}) {
  for (std::string& name : names) name = print_name(name);
  names.insert(names.end(), expressions.begin(), expressions.end());
  return fmt::format("{}", fmt::join(names, ", "));
}

std::string group_by(const Names& names) { return names.empty() ? "" : " GROUP BY " + list(names); }

std::string first_rows(const Names& names, const std::string& from, const Names& key, const std::string& order) {
  if (key.empty()) return fmt::format("SELECT {} FROM {} ORDER BY {} LIMIT 1", list(names), from, order);
  return fmt::format("SELECT DISTINCT ON ({0}) {1} FROM {2} ORDER BY {0}, {3}", list(key), list(names), from, order);
}

bool has_floats(const WatchedColumn& column) { return columnar::is_float(column.type); }

// The constant with which a column is compared. A real would be widened to match a number.
Result<std::string> constant_for(const WatchedColumn& column, const std::string& value) {
  if (!columnar::is_number(column.type)) {
    if (value.empty()) return problem("Enter a value.");
    return print_string(value);
  }
  const std::string number(trim(value));
  const std::string digits = number.substr(number.starts_with('-') || number.starts_with('+') ? 1 : 0);
  const sql::Token token = sql::first_token(digits);
  if (token.kind != sql::TokenKind::kNumber || token.text != digits) return problem("Enter the value as a number, such as 7.5.");
  return column.type == TypeKind::kFloat4 ? print_string(number) : number;
}

// The expressions for the time of a point.
struct PointTime {
  std::string name;
  bool is_key = false;
  int64_t length_ms = 0;  // of its interval, at most
  std::string instant = {};
  std::string end = {};
  std::string earliest = {};  // before it, the point can only come from a fast clock
  std::string expiry = {};    // a range that starts then no longer has the point
  std::string order = {};
};

PointTime time_of(const WatchedColumn& column, const std::string& known_zone) {
  const std::string zone = known_zone.empty() ? "UTC" : known_zone;
  const sql::TimeBins bins = column.description.bins.value_or(sql::TimeBins());
  const std::string name = print_name(column.name);
  const bool has_zone = column.type == TypeKind::kTimestamptz;
  PointTime time{column.name, column.description.is_key, bins.months * 31 * kOneDayMs + bins.us / 1000};
  time.instant = has_zone ? name : fmt::format("({}::timestamp AT TIME ZONE {})", name, print_string(zone));
  const std::string length = bins.months > 0 ? fmt::format("INTERVAL '{} months'", bins.months)
                                             : fmt::format("INTERVAL '{} seconds'", static_cast<double>(bins.us) / 1e6);
  // Days and months follow the calendar of their zone.
  const std::string own_zone = bins.time_zone.empty() ? "UTC" : bins.time_zone;
  const auto after = [&](std::string_view interval) {
    return fmt::format("({0} AT TIME ZONE {1} + {2}) AT TIME ZONE {1}", time.instant, print_string(has_zone ? own_zone : zone),
                       interval);
  };
  time.end = time.instant;
  if (time.length_ms > 0 && !bins.is_end)
    time.end = time.length_ms % kOneDayMs == 0 ? after(length) : time.instant + " + " + length;
  // A local time can also be ahead by its unknown offset.
  time.earliest = fmt::format("{}{} - INTERVAL '{}'", time.instant, bins.is_end ? " - " + length : "",
                              has_zone || !known_zone.empty() ? "5 minutes" : "14 hours");
  time.expiry = time.length_ms == 0 && column.type == TypeKind::kDate ? after("INTERVAL '1 day'") : time.end;
  time.order = name + " DESC NULLS LAST";
  return time;
}

struct AlertQuery {
  std::string sql;
  Names key;
};

// Adds common table expressions, each of which reads the one before it. It writes one query.
class Writer {
 public:
  Writer(const PanelAlertRequest& request, const BoundPanelQuery& bound)
      : request_(request), panel_(request.panel), bound_(bound) {
    Names labels;
    Names key;
    for (const WatchedColumn& column : panel_.columns) {
      const ColumnRole role = column.description.role;
      names_.push_back(column.name);
      if (role == ColumnRole::kTime) time_ = time_of(column, panel_.time_zone);
      if (role == ColumnRole::kAxis) axis_.push_back(column.name);
      if (role == ColumnRole::kAxis || role == ColumnRole::kSeries) labels.push_back(column.name);
      if (column.description.is_key) key.push_back(column.name);
      if (column.is_padded) padded_.push_back(column.name);
      if (request.column.empty() || request.is_absence ? role == ColumnRole::kValue : column.name == request.column)
        compared_.push_back(column);
    }
    // A label that is no part of the key, such as a status, can change while the row stays the same.
    series_ = !key.empty() && (is_list() || !has_time()) ? key : labels;
    std::erase(series_, time_.name);
    text_ = fmt::format("WITH panel{} AS ({})", panel_.is_renamed ? " (" + list(names_) + ")" : "", bound.sql);
  }

  bool hides_old_rows() const { return has_time() && panel_.kind->time != sql::PanelTime::kIgnored; }
  bool has_series() const { return !request_.key.value_or(series_).empty(); }

  // The default is first. A count or a sum starts from zero in each interval, which must neither fire a lower limit nor resolve
  // an upper one.
  std::vector<ComparedPoint> points() const {
    if (!has_time()) return {kAny};
    if (time_.length_ms == 0) return is_list() ? std::vector{kAny, kLatest} : std::vector{kLatest};
    if (std::ranges::none_of(compared_, [](const WatchedColumn& one) { return one.description.is_sum; }))
      return {kLatest, kEarly, kComplete};
    return is_upper_limit() ? std::vector{kEarly, kComplete, kLatest} : std::vector{kComplete, kEarly, kLatest};
  }

  Result<AlertQuery> threshold() {
    const ComparedPoint point = request_.point.value_or(points().front());
    if (!std::ranges::contains(points(), point)) return problem("The panel does not have such points.");
    if (compared_.empty()) return problem("Select a column.");
    if (request_.null_minutes < 0) return problem("Enter a positive number of minutes.");
    const WatchedColumn value = single_value();
    std::erase(series_, value.name);
    const std::string missing = request_.null_minutes > 0 && point != kAny ? series_without_values(value.name) : "";
    if (request_.is_total) add_totals(value.name);
    WEIR_TRY(const std::string constant, constant_for(value, request_.value));
    const std::string_view sign = kComparisonSigns[static_cast<size_t>(request_.comparison)];
    const std::string condition = fmt::format("{} {} {}", print_name(value.name), sign, constant);
    if (point != kAny) {
      WEIR_CHECK(check_range(point));
      add_latest_points(point, value.name, condition);
    }
    AlertQuery matching = matching_rows(condition, missing);
    // A record never disappears, so the first one would keep its key firing and hide all later ones.
    if (point == kAny && bound_.is_append_only && !request_.is_total)
      return AlertQuery{text_ + "\n  " + matching.sql, matching.key};
    add("matching", matching.sql);
    const std::string worst = print_name(value.name) + (is_lower_limit() ? "" : " DESC");
    const std::string order = has_time() ? time_.order + ", " + worst : worst;
    return AlertQuery{text_ + "\n  " + first_rows(merged(matching.key, names_), last_, matching.key, order), matching.key};
  }

  // It ignores the time range, because a series that has left the range is still silent.
  Result<AlertQuery> absence() {
    if (!has_time()) return problem("The panel has no time column, so it cannot tell when its data stops.");
    if (request_.minutes <= 0) return problem("Enter a number of minutes.");
    const std::string at = print_name(time_.name);
    std::string filter = at + " IS NOT NULL";
    // A table shows a row even if it has no value.
    if (!is_list() && !compared_.empty()) filter += fmt::format(" AND {} IS NOT NULL", print_name(single_value().name));
    add("newest", newest_rows(merged(series_, times()), last_ + " WHERE " + filter, list(series_), kNewestRows));
    // The rows with NULL keep a key whose times are all in the future.
    add("due", fmt::format("SELECT {} FROM newest WHERE {} <= now()\n    UNION ALL SELECT {} FROM newest", list(series_, {at}),
                           time_.earliest, list(series_, {"NULL"})));
    return AlertQuery{fmt::format("{}\n  SELECT {}, max({}) AS {} FROM due{}\n  HAVING {}coalesce(max({}), '0001-01-01') < now() "
                                  "- INTERVAL '{} minutes'",
                                  text_, has_series() ? list(series_) : title(), at,
                                  unused_name(panel_.is_relation ? "last_event" : "last_point", names_), group_by(series_),
                                  has_series() ? "" : "count(*) > 0 AND ", time_.end, request_.minutes),
                      key()};
  }

 private:
  using enum ComparedPoint;

  bool is_list() const {
    return panel_.kind->columns == sql::PanelColumns::kAny && panel_.kind->time == sql::PanelTime::kIgnored;
  }
  bool is_upper_limit() const { return request_.comparison == Comparison::kAbove || request_.comparison == Comparison::kAtLeast; }
  bool is_lower_limit() const { return request_.comparison == Comparison::kBelow || request_.comparison == Comparison::kAtMost; }
  bool has_time() const { return !time_.name.empty(); }
  // The records of a batch often have the same time, and some have none.
  bool orders_by_offset() const {
    return panel_.is_relation && !request_.is_absence && std::ranges::contains(names_, kOffsetColumn);
  }
  std::string newest_first() const { return time_.order + (orders_by_offset() ? fmt::format(", {} DESC", kOffsetColumn) : ""); }
  bool has_range() const { return hides_old_rows() && request_.last_ms > 0; }
  Names times() const { return has_time() ? Names{time_.name} : Names(); }
  // Without a series, the title of the panel is the key.
  Names key() const {
    return has_series() ? request_.key.value_or(series_) : Names{unused_name(panel_.is_relation ? "relation" : "panel", names_)};
  }
  std::string title() const { return print_string(panel_.title) + " AS " + key().front(); }

  void add(std::string name, const std::string& query) {
    text_ += fmt::format(",\n  {} AS ({})", name, query);
    last_ = std::move(name);
  }

  std::string newest_rows(const Names& names, const std::string& from, const std::string& groups, int count) const {
    return fmt::format(
        "SELECT {0} FROM (\n    SELECT {0}, row_number() OVER ({1}ORDER BY {2}) AS {3}\n    FROM {4}) AS ranked WHERE {3} <= {5}",
        list(names), groups.empty() ? "" : "PARTITION BY " + groups + " ", newest_first(), unused_name("place", names), from,
        count);
  }

  // Makes a series of each compared column if there are several.
  WatchedColumn single_value() {
    if (compared_.size() == 1) return compared_.front();
    const std::string label = unused_name("series", names_);
    const std::string value = unused_name("value", names_);
    Names labels;
    Names cells;
    for (const WatchedColumn& column : compared_) {
      labels.push_back(print_string(column.name));
      cells.push_back(print_name(column.name) + (column.type == TypeKind::kBoolean ? "::int" : ""));
    }
    const Names kept = merged(times(), series_);
    const std::string items =
        fmt::format("unnest(ARRAY[{}]) AS {}, unnest(ARRAY[{}]) AS {}", list({}, labels), label, list({}, cells), value);
    add("points", fmt::format("SELECT {} FROM {}", list(kept, {items}), last_));
    names_ = merged(kept, {label, value});
    series_.push_back(label);
    if (std::ranges::any_of(compared_, &WatchedColumn::is_padded) && std::ranges::none_of(compared_, has_floats))
      padded_.push_back(value);
    return {.name = value, .type = TypeKind::kNumeric};
  }

  void add_totals(const std::string& value) {
    const auto aggregate = [&](std::string name, std::string_view function) {
      const Names groups = merged(times(), series_);
      const std::string call = fmt::format("{0}({1}) AS {1}", function, print_name(value));
      add(std::move(name), fmt::format("SELECT {} FROM {}{}", list(groups, {call}), last_, group_by(groups)));
      names_ = merged(groups, {value});
    };
    // A stack has only one of the rows with the same time and series.
    if (has_time() && !time_.is_key) aggregate("extremes", is_lower_limit() ? "min" : "max");
    series_ = axis_;
    aggregate("totals", "sum");
  }

  // The clauses from FROM on that find the series whose rows have had no value for too long, as after a field was renamed.
  std::string series_without_values(const std::string& value) const {
    const Names names = merged(series_, {time_.name, value});
    const std::string groups = list(series_, {print_name(value) + " IS NOT NULL"});
    const std::string due =
        fmt::format("({}) AS recent\n    WHERE {} <= now()", newest_rows(names, last_, groups, kNewestRows), time_.earliest);
    const std::string last_value = fmt::format("max({}) FILTER (WHERE {} IS NOT NULL)", time_.instant, print_name(value));
    const std::string of_nulls = fmt::format("FILTER (WHERE {} IS NULL)", print_name(value));
    Names conditions = {fmt::format("count(*) {} = {}", of_nulls, kNullRowsMin),
                        fmt::format("min({}) {} > {}", time_.instant, of_nulls, last_value),
                        fmt::format("max({}) >= {} + INTERVAL '{} minutes'", time_.instant, last_value, request_.null_minutes)};
    if (has_range()) conditions.push_back(fmt::format("max({}) > {}", time_.expiry, range_start_sql(request_.last_ms)));
    return fmt::format("FROM ({}) AS due{}\n    HAVING {}", newest_rows(names, due, groups, kNullRowsMin), group_by(series_),
                       fmt::join(conditions, "\n      AND "));
  }

  Result<void> check_range(ComparedPoint point) const {
    if (!has_range()) return {};
    // A chart applies its range before LIMIT, and the alert after it. The rows are the same only if LIMIT keeps the newest.
    if (panel_.kind->time == sql::PanelTime::kFiltered && bound_.is_limited_by_value) {
      return problem(
          fmt::format("An alert cannot apply the time range before the LIMIT of this query. Select all time, or sort by {} DESC.",
                      time_.name));
    }
    if (point != kComplete || request_.last_ms >= time_.length_ms) return {};
    return problem(
        "The time range does not always contain a complete interval. Select a longer range, or compare the latest point.");
  }

  void add_latest_points(ComparedPoint point, const std::string& value, const std::string& condition) {
    Names filters = {print_name(value) + " IS NOT NULL"};
    if (has_range()) filters.push_back(time_.expiry + " > " + range_start_sql(request_.last_ms));
    // A row from a fast clock would remain the latest, and hide the real ones. Until it is due, it counts only if it matches.
    const std::string& due = point == kLatest ? time_.earliest : time_.end;
    const std::string counts = condition + (orders_by_offset() ? " OR " + print_name(time_.name) + " IS NULL" : "");
    filters.push_back(point == kComplete
                          ? due + " <= now()"
                          : fmt::format("CASE WHEN {} THEN TIMESTAMPTZ '0001-01-01' ELSE {} END <= now()", counts, due));
    // The matching rows are a group of their own, so no number of future rows displaces them.
    if (point == kLatest && !time_.is_key && !has_range())
      add("newest", newest_rows(names_, last_, list(series_, {condition}), kNewestRows));
    add("due_points", fmt::format("SELECT {} FROM {}\n    WHERE {}", list(names_), last_, fmt::join(filters, "\n      AND ")));
    // The chart may show any of the rows with the latest time.
    std::string order = fmt::format("{}, ({}) DESC", newest_first(), condition);
    if (point != kComplete) {
      // The current rows are preferred, so that one matching row in the far future does not keep its key firing.
      const std::string priority = unused_name("priority", names_);
      add("candidates",
          fmt::format(
              "SELECT *, 1 AS {0} FROM {1}\n    WHERE {2} BETWEEN now() - INTERVAL '{3} seconds' AND now() + INTERVAL '24 hours'"
              "\n    UNION ALL SELECT *, 2 FROM {1}",
              priority, last_, time_.earliest, 3600 + (time_.length_ms + 499) / 500));
      order = priority + ", " + order;
    }
    add("latest_points", first_rows(names_, last_, series_, order));
    if (orders_by_offset() && value != kOffsetColumn && !std::ranges::contains(key(), kOffsetColumn))
      std::erase(names_, kOffsetColumn);
  }

  // `missing` is the result of series_without_values(), or empty.
  AlertQuery matching_rows(const std::string& condition, const std::string& missing) {
    Names cells = has_series() ? Names() : Names{title()};
    Names nulls = cells;
    for (const std::string& name : merged(series_, names_)) {
      cells.push_back(std::ranges::contains(padded_, name) ? fmt::format("trim_scale({0}) AS {0}", print_name(name))
                                                           : print_name(name));
      nulls.push_back(name == time_.name || std::ranges::contains(series_, name) ? cells.back() : "NULL");
    }
    const std::string from = fmt::format("FROM {} WHERE {}", last_, condition);
    if (missing.empty()) return {fmt::format("SELECT {} {}", list({}, cells), from), key()};
    // The reason is part of the key, so that neither firing hides the other or starts its cooldown.
    const std::string reason = unused_name("reason", names_);
    add("without_values",
        fmt::format("SELECT {} {}", list(series_, {fmt::format("max({0}) AS {0}", print_name(time_.name))}), missing));
    return {fmt::format("SELECT {}, 'threshold' AS {} {}\n    UNION ALL SELECT {}, 'no value' FROM {}", list({}, cells), reason,
                        from, list({}, nulls), last_),
            merged(key(), {reason})};
  }

  const PanelAlertRequest& request_;
  const WatchedPanel& panel_;
  const BoundPanelQuery& bound_;
  PointTime time_;
  Columns compared_;
  Names axis_;
  Names padded_;
  std::string text_;
  // The last common table expression, its columns, and those that name a series.
  std::string last_ = "panel";
  Names names_;
  Names series_;
};

}  // namespace
}  // namespace panel_sql

Result<std::string> panel_alert_json(const PanelAlertRequest& request) {
  WEIR_TRY(const BoundPanelQuery bound, bind_panel_variables(request.panel, request.is_absence ? 0 : request.last_ms));
  panel_sql::Writer writer(request, bound);
  codec::JsonWriter json;
  json.begin_object().key("points").begin_array();
  for (const ComparedPoint point : writer.points()) json.value(kComparedPointNames[static_cast<size_t>(point)]);
  json.end_array().key("variables").array(bound.variables);
  json.field("has_range", writer.hides_old_rows() || bound.uses_range());
  const Result<panel_sql::AlertQuery> query = request.is_absence ? writer.absence() : writer.threshold();
  if (!query) return json.field("problem", query.error().message()).end_object().take();
  return json.field("has_series", writer.has_series())
      .field("query", query->sql)
      .key("key")
      .array(query->key)
      .end_object()
      .take();
}

}  // namespace weir::console
