// Binds the aggregates of kind kExtended (columnar/expression/aggregate_extension.h), with or without OVER.
//
// Errors: kInvalidArgument, positioned at the call or at the invalid argument.
#pragma once

#include <optional>
#include <string_view>

#include "weir/sql/binder/expression/binder.h"

namespace weir::sql {

bool is_extended_aggregate_name(std::string_view name);
Result<columnar::Aggregate> bind_extended_aggregate(Binder& binder, const Expr& call);

// Binds percentile_cont or percentile_disc over `order`. Returns nullopt unless the fraction is a valid constant and the
// argument has a supported type; the call is then computed from an array of all values.
Result<std::optional<columnar::Aggregate>> bind_constant_percentile(Binder& binder, const Expr& call,
                                                                    const columnar::SortKey& order);

}  // namespace weir::sql
