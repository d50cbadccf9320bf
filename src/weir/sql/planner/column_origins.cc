#include "weir/sql/planner/column_origins.h"

#include <algorithm>
#include <map>
#include <variant>

#include "weir/base/text.h"
#include "weir/columnar/time/time_text.h"
#include "weir/sql/catalog.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {
namespace {

using ColumnOrigins = std::vector<ColumnOrigin>;

constexpr int64_t kBinDayUs = int64_t{24} * 3600 * 1'000'000;
constexpr int32_t kBinDaysMax = 366'000;
constexpr size_t kOriginDepthMax = 200;  // steps; of a view below them, only the key is used

template <typename T>
const T* constant_operand(const columnar::Expression& call, size_t index) {
  const columnar::Value* const value = index < call.operands().size() ? call.operands()[index]->literal() : nullptr;
  return value == nullptr ? nullptr : std::get_if<T>(&value->datum);
}

bool has_bins_within_day(const std::optional<TimeBins>& bins) { return bins && bins->months == 0 && bins->us < kBinDayUs; }

std::optional<TimeBins> bins_of_width(const columnar::Interval* width, std::string zone) {
  if (width == nullptr || width->days < 0 || width->days > kBinDaysMax) return std::nullopt;
  if (width->microseconds < 0 || width->microseconds > kBinDaysMax * kBinDayUs) return std::nullopt;
  return TimeBins{width->months, width->days * kBinDayUs + width->microseconds, std::move(zone)};
}

// The function and the session zone of a call. Outside UTC, a call reveals them only in its text: (f(...) IN ZONE 'name').
std::pair<std::string_view, std::string> function_and_zone(const columnar::Expression& call) {
  if (!call.function().empty()) return {call.function(), "UTC"};
  constexpr std::string_view kMarker = " IN ZONE '";
  const std::string text = call.text();
  const size_t marker = text.rfind(kMarker);
  if (marker == std::string::npos || !text.ends_with("')")) return {};
  std::string zone = text.substr(marker + kMarker.size(), text.size() - marker - kMarker.size() - 2);
  if (call.operands().size() == 1) return {"::", std::move(zone)};
  return {text.starts_with("(date_trunc(") ? "date_trunc" : "", std::move(zone)};
}

std::optional<TimeBins> bins_of_expression(const columnar::Expression& time, const ColumnOrigins& input) {
  using enum columnar::TypeKind;
  const columnar::TypeKind type = time.type().kind;
  if (type != kTimestamptz && type != kTimestamp && type != kDate) return std::nullopt;
  if (const std::optional<size_t> column = as_column(time)) return input[*column].bins;
  if (time.operands().empty()) return std::nullopt;
  const auto [function, session_zone] = function_and_zone(time);
  const auto* const last = constant_operand<std::string>(time, time.operands().size() - 1);
  const std::string zone = last != nullptr ? *last : session_zone;
  const std::string result_zone = type == kTimestamptz ? zone : "";
  if (function == "date_bin") {
    const auto* const origin = constant_operand<int64_t>(time, 2);
    std::optional<TimeBins> bins = bins_of_width(constant_operand<columnar::Interval>(time, 0), result_zone);
    if (bins && (origin == nullptr || *origin % kBinDayUs != 0)) bins->time_zone.clear();
    return bins;
  }
  if (function == "date_trunc") {
    const auto* const unit = constant_operand<std::string>(time, 0);
    if (unit == nullptr || (time.operands().size() > 2 && last == nullptr)) return std::nullopt;
    const auto width = columnar::parse_interval(ascii_lower(*unit) == "quarter" ? "3 months" : "1 " + *unit);
    return bins_of_width(width ? &*width : nullptr, result_zone);
  }
  std::optional<TimeBins> bins = bins_of_expression(*time.operands()[0], input);
  if ((function == "+" || function == "-") && constant_operand<columnar::Interval>(time, 1) != nullptr)
    return has_bins_within_day(bins) ? bins : std::nullopt;
  if (function != "::" && (function != "at time zone" || last == nullptr)) return std::nullopt;
  // The days of one zone do not begin at midnight in another.
  if (bins && !has_bins_within_day(bins) && !bins->time_zone.empty() && bins->time_zone != zone) bins.reset();
  if (type == kDate && (!bins || has_bins_within_day(bins))) return TimeBins{.us = kBinDayUs};
  if (bins) bins->time_zone = result_zone;
  return bins;
}

ColumnOrigin origin_of_expression(const columnar::Expression& expression, const ColumnOrigins& input) {
  const std::vector<size_t> read = columns_read(expression);
  ColumnOrigin origin{read.empty() ? ColumnOrigin::Kind::kUnknown : ColumnOrigin::Kind::kKey,
                      bins_of_expression(expression, input)};
  for (const size_t column : read) origin.kind = std::max(origin.kind, input[column].kind);
  origin.is_sum = read.size() == 1 && input[read[0]].is_sum;
  return origin;
}

ColumnOrigin origin_of_aggregate(const columnar::Aggregate& aggregate) {
  using enum columnar::AggregateKind;
  const bool selects = aggregate.kind == kMin || aggregate.kind == kMax || aggregate.kind == kExtended;
  return {.kind = selects ? ColumnOrigin::Kind::kSelected : ColumnOrigin::Kind::kComputed,
          .is_sum = aggregate.kind == kCountRows || aggregate.kind == kCount || aggregate.kind == kSum};
}

// window_start and window_end. Bins of a day or more are named after their start, so other bounds have only shorter ones.
void append_window_origins(const streams::PlanNode& step, ColumnOrigins& origins) {
  if (step.window_kind != streams::PlanNode::WindowKind::kFixed) return;
  const streams::WindowCalendar& calendar = step.calendar;
  const bool hops = step.slide_us != 0;
  TimeBins bins{.us = hops ? step.slide_us : step.window_us, .time_zone = step.time_zone.empty() ? "UTC" : step.time_zone};
  if (hops ? calendar.has_slide_in_months : calendar.has_size_in_months)
    bins.months = std::exchange(bins.us, 0) / streams::WindowCalendar::kMonthUs;
  if (has_bins_within_day(bins))
    origins.insert(origins.end(), {{.bins = bins}, {.bins = TimeBins{bins.months, bins.us, bins.time_zone, true}}});
  else if (calendar.offset_us == 0 && calendar.offset_months == 0)
    origins.push_back({.bins = bins});
}

class OriginFinder {
 public:
  explicit OriginFinder(const Catalog& catalog) : catalog_(catalog) {}

  const ColumnOrigins& find(const streams::PlanNode& step, size_t depth) {
    if (const auto found = known_.find(&step); found != known_.end()) return found->second;
    ColumnOrigins origins = step.inputs.empty() ? of_leaf(step, depth + 1) : of_step(step, depth + 1);
    origins.resize(step.schema->fields.size());
    return known_[&step] = std::move(origins);
  }

 private:
  ColumnOrigins of_leaf(const streams::PlanNode& step, size_t depth) {
    const ObjectPtr object = step.name.empty() ? nullptr : catalog_.find(step.name);
    if (object == nullptr) return {};
    if (object->logical_plan != nullptr && depth < kOriginDepthMax) return find(*object->logical_plan, depth);
    ColumnOrigins origins(step.schema->fields.size());
    for (const size_t column : object->key) {
      if (object->has_key && column < origins.size()) origins[column].kind = ColumnOrigin::Kind::kKey;
    }
    return origins;
  }

  // May omit unknown columns at the end.
  ColumnOrigins of_step(const streams::PlanNode& step, size_t depth) {
    using enum streams::PlanNode::Kind;
    if (step.kind == kMatch) return {};
    ColumnOrigins origins = find(*step.inputs[0], depth);
    if (step.kind == kMap || step.kind == kGroup) {
      const ColumnOrigins input = std::exchange(origins, {});
      for (const columnar::ExpressionPtr& column : step.columns) {
        origins.push_back(origin_of_expression(*column, input));
        if (!step.aggregates.empty()) origins.back().kind = ColumnOrigin::Kind::kKey;  // DISTINCT groups by values too
      }
      for (const columnar::Aggregate& aggregate : step.aggregates) origins.push_back(origin_of_aggregate(aggregate));
    } else if (step.kind == kWindow) {
      append_window_origins(step, origins);
    } else if (step.kind == kJoin) {
      const ColumnOrigins& right = find(*step.inputs[1], depth);
      origins.insert(origins.end(), right.begin(), right.end());
    } else if (step.kind == kRank) {
      for (const columnar::ExpressionPtr& partition : step.columns) {
        if (const std::optional<size_t> column = as_column(*partition)) origins[*column].kind = ColumnOrigin::Kind::kKey;
      }
      for (const streams::RankFunction& rank : step.ranks)
        origins.push_back(rank.aggregate ? origin_of_aggregate(*rank.aggregate) : ColumnOrigin());
    } else if (step.kind == kUnion) {
      for (const streams::PlanPtr& input : step.inputs) merge(find(*input, depth), origins);
    }
    return origins;
  }

  // A key stays one beside a constant, as in the totals of ROLLUP.
  static void merge(const ColumnOrigins& other, ColumnOrigins& origins) {
    for (size_t i = 0; i < origins.size(); ++i) {
      if (origins[i].kind == ColumnOrigin::Kind::kUnknown || other[i].kind > ColumnOrigin::Kind::kUnknown)
        origins[i].kind = other[i].kind;
      if (origins[i].bins != other[i].bins) origins[i].bins.reset();
    }
  }

  const Catalog& catalog_;
  std::map<const streams::PlanNode*, ColumnOrigins> known_;
};

}  // namespace

std::optional<TimeShift> time_shift_of(const columnar::Expression& call) {
  using enum columnar::TypeKind;
  constexpr int64_t kZoneShiftMaxUs = 8 * kBinDayUs;  // the offset of a POSIX time zone, and a cast to date
  const auto is_time = [](columnar::TypeKind type) { return type == kTimestamptz || type == kTimestamp || type == kDate; };
  const auto operands = call.operands();
  if (!is_time(call.type().kind) || operands.empty()) return std::nullopt;
  const auto [function, zone] = function_and_zone(call);
  const size_t time = function == "date_bin" || function == "date_trunc" ? 1 : 0;
  for (size_t i = 0; i < operands.size(); ++i) {
    const columnar::Value* const value = operands[i]->literal();
    if (i == time ? !is_time(operands[i]->type().kind) : value == nullptr || value->is_null()) return std::nullopt;
  }
  if (function == "::") return TimeShift{0, zone == "UTC" ? kBinDayUs : kZoneShiftMaxUs};
  if (function == "at time zone" && constant_operand<std::string>(call, 1) != nullptr) return TimeShift{0, kZoneShiftMaxUs};
  std::optional<TimeBins> width;
  if (time == 1) width = bins_of_expression(call, {});
  if (function == "+" || function == "-") width = bins_of_width(constant_operand<columnar::Interval>(call, 1), "");
  if (!width || width->months < 0 || width->months > kBinDaysMax) return std::nullopt;
  // A change of the zone's offset can lengthen days and months.
  return TimeShift{time, width->us + (width->months * 31 + (has_bins_within_day(width) ? 0 : 1)) * kBinDayUs};
}

std::vector<ColumnOrigin> column_origins(const streams::PlanNode& plan, const Catalog& catalog) {
  return OriginFinder(catalog).find(plan, 0);
}

}  // namespace weir::sql
