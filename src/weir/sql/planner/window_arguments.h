// Evaluates and checks the arguments of TUMBLE, HOP, CUMULATE and SESSION that follow the time column.
#pragma once

#include <cstdint>
#include <string>

#include "weir/sql/planner/query_planner.h"

namespace weir::sql {

// The members of the same names in streams::PlanNode.
struct WindowArguments {
  int64_t window_us = 0;
  int64_t slide_us = 0;
  std::string time_zone;
  streams::WindowCalendar calendar;
};

// `time` is the type of the time column.
Result<WindowArguments> bind_window_arguments(const SourceText& text, const Relation& from, const columnar::Type& time,
                                              const PlannerRules& rules);

}  // namespace weir::sql
