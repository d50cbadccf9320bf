// Selects the keys of jsonb numbers such as 1e40 (columnar/key.cc) for the code of a step: see PlanNode::compares_json_by_value.
//
// Owner: like a TimeZoneScope, it must be a local variable that is not alive while its function suspends.
#pragma once

#include "weir/columnar/time/session_zone.h"

namespace weir::streams {

class JsonKeyScope {
 public:
  explicit JsonKeyScope(bool compares_by_value) { context_.compares_json_by_value = compares_by_value; }

 private:
  columnar::ZoneContext context_ = columnar::TimeZoneScope::current();
  columnar::TimeZoneScope scope_{context_};
};

}  // namespace weir::streams
