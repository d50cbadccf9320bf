// Creates the operators of the join methods. `step` is of kind kJoin, and the tables are named after `name`.
#pragma once

#include <memory>
#include <string>

#include "weir/streams/operator.h"
#include "weir/streams/ops/join/join_method.h"

namespace weir::streams {

std::unique_ptr<Operator> make_hash_join(const PlanNode& step, const HashJoinSpec& spec, const std::string& name);
std::unique_ptr<Operator> make_as_of_join(const PlanNode& step, const AsOfJoinSpec& spec, const std::string& name);

}  // namespace weir::streams
