#include "weir/sql/planner/window_arguments.h"

#include <cstdlib>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/time_text.h"
#include "weir/columnar/time/time_unit.h"
#include "weir/columnar/time/time_zone.h"
#include "weir/sql/parser/window_functions.h"

namespace weir::sql {
namespace {

using columnar::TypeKind;

class WindowArgumentBinder {
 public:
  WindowArgumentBinder(const SourceText& text, const Relation& from, const PlannerRules& rules)
      : text_(text),
        from_(from),
        rules_(rules),
        has_calendar_(rules.has_calendar_windows && from.window_function != WindowFunction::kSession) {}

  Result<WindowArguments> bind(const columnar::Type& time) {
    WEIR_TRY(const Length size, length_of(*from_.window));
    Length slide;
    if (from_.slide != nullptr) {
      WEIR_TRY(slide, length_of(*from_.slide));
      WEIR_CHECK(check_slide(size, slide));
    }
    result_.window_us = size.us;
    result_.slide_us = slide.us;
    streams::WindowCalendar& calendar = result_.calendar;
    calendar.has_size_in_months = size.is_in_months;
    calendar.has_slide_in_months = slide.is_in_months;
    WEIR_CHECK(bind_alignment(time));
    calendar.follows_clock = has_calendar_ && !result_.time_zone.empty();
    if (size.is_calendar_week || slide.is_calendar_week) calendar.offset_us += kFirstMondayUs;
    // Equal windows get equal plans.
    const auto remainder = [](int64_t value, int64_t by) { return (value % by + by) % by; };
    if (size.is_in_months) {
      calendar.offset_months = static_cast<int32_t>(remainder(calendar.offset_months, size.us / kMonthUs));
    } else {
      calendar.offset_us = remainder(calendar.offset_us, size.us);
    }
    return result_;
  }

 private:
  static constexpr int64_t kDayUs = columnar::detail::kDayUs;
  static constexpr int64_t kMonthUs = streams::WindowCalendar::kMonthUs;
  static constexpr int64_t kFirstMondayUs = 4 * kDayUs;  // 1970-01-05
  static constexpr int64_t kMonthsMax = 1200;
  static constexpr std::string_view kZoneHint = "use a name such as 'Europe/Berlin'";

  struct Length {
    int64_t us = 0;
    bool is_in_months = false;
    bool is_calendar_week = false;
  };

  std::unexpected<Error> invalid(const Expr& expr, const std::string& message, std::string_view hint = {}) const {
    return text_.error_at(expr.at, SqlState::kInvalidParameterValue, message, hint);
  }

  Result<ExpressionPtr> bound(const Expr& expr) const {
    const Scope no_columns = Scope::empty();
    return Binder(text_, no_columns, syntax_of(from_.window_function).name).value(expr);
  }

  // The value of a constant argument. An untyped literal gets the type `untyped_as`.
  Result<columnar::Value> value_of(ExpressionPtr argument, Span at, TypeKind untyped_as, std::string_view hint) const {
    if (argument->type().kind == TypeKind::kUnknown) {
      Result<ExpressionPtr> typed = columnar::make_cast(argument, {untyped_as});
      if (!typed) return text_.error_at(at, typed.error(), hint);
      argument = std::move(*typed);
    }
    return constant_at(text_, at, argument);
  }

  // For a unit of date_trunc, such as 'week'.
  static std::optional<Length> length_of_unit(const columnar::Value* value) {
    using columnar::TimeUnit;
    const auto* const name = value == nullptr ? nullptr : std::get_if<std::string>(&value->datum);
    const std::optional<TimeUnit> unit = name == nullptr ? std::nullopt : columnar::find_time_unit(*name);
    if (!unit) return std::nullopt;
    switch (*unit) {
      case TimeUnit::kSecond: return Length{.us = columnar::detail::kSecondUs};
      case TimeUnit::kMinute: return Length{.us = columnar::detail::kMinuteUs};
      case TimeUnit::kHour: return Length{.us = columnar::detail::kHourUs};
      case TimeUnit::kDay: return Length{.us = kDayUs};
      case TimeUnit::kWeek: return Length{.us = 7 * kDayUs, .is_calendar_week = true};
      case TimeUnit::kMonth: return Length{.us = kMonthUs, .is_in_months = true};
      case TimeUnit::kQuarter: return Length{.us = 3 * kMonthUs, .is_in_months = true};
      case TimeUnit::kYear: return Length{.us = 12 * kMonthUs, .is_in_months = true};
      default: return std::nullopt;
    }
  }

  Result<Length> length_of(const Expr& expr) const {
    WEIR_TRY(const ExpressionPtr argument, bound(expr));
    if (const std::optional<Length> unit = length_of_unit(argument->literal()); unit && has_calendar_) return *unit;
    const std::string_view hint =
        has_calendar_ ? "for example: INTERVAL '1 hour', 'week' or 'month'" : "for example: INTERVAL '1 hour'";
    WEIR_TRY(const columnar::Value value, value_of(argument, expr.at, TypeKind::kInterval, hint));
    const auto* const interval = std::get_if<columnar::Interval>(&value.datum);
    if (!has_calendar_ || interval == nullptr || interval->months == 0) {
      WEIR_TRY(const int64_t us, bind_duration(text_, expr.at, value, false));
      return Length{.us = us};
    }
    if (interval->days != 0 || interval->microseconds != 0)
      return invalid(expr, "duration cannot combine months with smaller units", "use whole months, or only days and hours");
    if (interval->months < 0) return invalid(expr, "duration must be greater than zero");
    if (interval->months > kMonthsMax) return invalid(expr, "duration must not exceed 100 years");
    return Length{.us = interval->months * kMonthUs, .is_in_months = true};
  }

  // With step methods, the physical plan limits the number of windows.
  Result<void> check_slide(const Length& size, const Length& slide) const {
    constexpr int64_t kOverlapsMax = 1000;
    const bool is_hop = from_.window_function == WindowFunction::kHop;
    const auto error = [&](std::string_view hint) {
      return invalid(*from_.window, fmt::format("window size must be a multiple of the {}", is_hop ? "slide" : "step"), hint);
    };
    if (slide.is_in_months && !size.is_in_months) return error("months differ in length; give the size in months too");
    if (size.is_in_months && !slide.is_in_months) {
      if (is_hop) {
        return invalid(*from_.slide, "a window size in months requires a slide in months",
                       "use a size such as INTERVAL '30 days', or CUMULATE for the month to date");
      }
      if (kDayUs % slide.us != 0) return error("months differ in length; use a step that divides a day, or a step in months");
    }
    if (!rules_.has_step_methods && size.us / slide.us > kOverlapsMax)
      return error(fmt::format("the size can be at most {} times the slide", kOverlapsMax));
    if (size.us % slide.us != 0) return error(syntax_of(from_.window_function).hint);
    return {};
  }

  // The time zone and the offset differ by their type, and may be in either order.
  Result<void> bind_alignment(const columnar::Type& time) {
    std::optional<bool> was_offset;
    for (const ExprPtr& expr : from_.alignment) {
      if (from_.window_function == WindowFunction::kSession) {
        return text_.error_at(expr->at, SqlState::kFeatureNotSupported, "SESSION does not take a time zone or an offset",
                              syntax_of(from_.window_function).hint);
      }
      WEIR_TRY(const ExpressionPtr argument, bound(*expr));
      WEIR_TRY(const columnar::Value value, value_of(argument, expr->at, TypeKind::kText, kZoneHint));
      const bool is_offset = value.type.kind == TypeKind::kInterval;
      WEIR_CHECK(is_offset ? bind_offset(*expr, value) : bind_time_zone(*expr, value, time));
      if (std::exchange(was_offset, is_offset) == is_offset)
        return invalid(*expr, fmt::format("{} specified more than once", is_offset ? "window offset" : "time zone"));
    }
    return {};
  }

  Result<void> bind_offset(const Expr& expr, const columnar::Value& value) {
    constexpr int64_t kOffsetDaysMax = 36500;
    constexpr int64_t kShortestMonthUs = 28 * kDayUs;
    if (!has_calendar_) return text_.error_at(expr.at, SqlState::kFeatureNotSupported, "window offsets are not supported");
    const auto* const offset = std::get_if<columnar::Interval>(&value.datum);
    if (offset == nullptr) return invalid(expr, "window offset must not be null");
    if (std::abs(int64_t{offset->months}) > kMonthsMax || std::abs(int64_t{offset->days}) > kOffsetDaysMax ||
        std::abs(offset->microseconds / kDayUs) > kOffsetDaysMax)
      return invalid(expr, "window offset must not exceed 100 years");
    streams::WindowCalendar& calendar = result_.calendar;
    calendar.offset_months = offset->months;
    calendar.offset_us = offset->days * kDayUs + offset->microseconds;
    if (!calendar.has_size_in_months && offset->months != 0)
      return invalid(expr, "an offset in months requires a window size in months", "use days instead: INTERVAL '30 days'");
    if (calendar.has_size_in_months && std::abs(calendar.offset_us) >= kShortestMonthUs) {
      return invalid(expr, "the offset within a month must be less than 28 days",
                     "write whole months as months; INTERVAL '-1 day' starts on the last day of each month");
    }
    return {};
  }

  Result<void> bind_time_zone(const Expr& expr, const columnar::Value& value, const columnar::Type& time) {
    const auto* const name = value.type.kind == TypeKind::kText ? std::get_if<std::string>(&value.datum) : nullptr;
    if (name == nullptr) return invalid(expr, "time zone must be a string", kZoneHint);
    const std::optional<columnar::TimeZone> zone = columnar::TimeZone::find(*name);
    if (!zone) {
      return invalid(
          expr, fmt::format("time zone \"{}\" not recognized", *name),
          columnar::parse_interval(*name) ? fmt::format("for an offset, write INTERVAL '{}'", *name) : std::string(kZoneHint));
    }
    if (time.kind != TypeKind::kTimestamptz) {
      return text_.error_at(expr.at, SqlState::kDatatypeMismatch, "windows in a time zone require a column of type timestamptz",
                            "a timestamp is already a local time; remove the time zone");
    }
    if (!zone->is_utc()) result_.time_zone = zone->name();
    return {};
  }

  const SourceText& text_;
  const Relation& from_;
  const PlannerRules& rules_;
  bool has_calendar_;
  WindowArguments result_;
};

}  // namespace

Result<WindowArguments> bind_window_arguments(const SourceText& text, const Relation& from, const columnar::Type& time,
                                              const PlannerRules& rules) {
  return WindowArgumentBinder(text, from, rules).bind(time);
}

}  // namespace weir::sql
