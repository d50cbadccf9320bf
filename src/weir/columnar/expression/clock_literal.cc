#include "weir/columnar/expression/clock_literal.h"

#include "weir/base/text.h"
#include "weir/columnar/expression/generic_planning.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/free_form.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {

Result<ExpressionPtr> LiteralClock::read(std::string_view text, const Type& type) {
  if (!now_ || (!has_date(type.kind) && type.kind != TypeKind::kTime)) return nullptr;
  Value value{{TypeKind::kTimestamptz}, *now_};
  if (!equals_ignore_case(trim(text), "now")) {
    const std::optional<WrittenTime> time = parse_free_form_time(text, detail::floor_days(session_zone().to_local(*now_)));
    if (!time || type.kind == TypeKind::kTime || parse_free_form_time(text)) return nullptr;
    value = type.kind == TypeKind::kTimestamptz ? Value{type, time->moment(session_zone())}
                                                : Value{{TypeKind::kTimestamp}, time->local};
  }
  GenericPlanning::reject();
  return make_cast(make_literal(std::move(value)), type);
}

}  // namespace weir::columnar
