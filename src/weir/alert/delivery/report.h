// What one notification reports, and the built-in template values that describe it. Performs no I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/alert/definition.h"
#include "weir/alert/firing/firing.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::alert {

inline constexpr size_t kListedRowsMax = 1000;
inline constexpr size_t kTitleBytesMax = 150;
// The limits of {{alert.text}}. Chat services accept a few thousand characters.
inline constexpr size_t kWebhookTextBytesMax = 2500;
inline constexpr size_t kMailTextBytesMax = 100 << 10;

struct Report {
  std::vector<Row> rows = {};      // at most kListedRowsMax; if empty, the row of the firing
  const Firing* origin = nullptr;  // of a resolution: the firing that has resolved
  std::string dedup_key = {};      // if empty, dedup_key_of() the firing's row
};

// Identifies the group of `row`, or its key if the alert has no groups. `row` has the columns of the plan.
std::string dedup_key_of(const Definition& definition, const Row& row);
// The zone in which texts for people show their times.
columnar::ZoneContext message_zone(const Definition& definition);
// {{alert.name}}, {{alert.text}} and the others.
Row builtin_values(const Definition& definition, const Firing& firing, const Report& report, size_t text_bytes_max);

// Returns null if the row has no such column.
const columnar::Value* find_value(const Row& row, std::string_view name);

}  // namespace weir::alert
