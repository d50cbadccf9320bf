// Converts the undelivered rows of an append-only sink whose edit has widened integer columns. Pure.
#pragma once

#include <optional>

#include "weir/streams/takeover/takeover_plan.h"

namespace weir::connect {

// For the tables of a CommitOutbox. Nullopt if the columns differ in any other way.
std::optional<streams::TableConversions> widening_conversions(const columnar::SchemaPtr& old, const columnar::SchemaPtr& next);

}  // namespace weir::connect
