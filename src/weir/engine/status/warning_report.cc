#include "weir/engine/status/reports.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "weir/engine/system/sample.h"

namespace weir::engine {

columnar::Schema warning_columns() {
  using enum columnar::TypeKind;
  return {{{"id", {kText}},
           {"title", {kText}},
           {"objects", {kText}},
           {"details", {kText}},
           {"remedy", {kText}},
           {"acknowledgeable", {kBoolean}},
           {"acknowledged_at", {kTimestamptz}},
           {"acknowledged_by", {kText}}}};
}

ViewRows warning_rows(std::vector<Warning> warnings) {
  std::map<std::pair<bool, std::string>, std::vector<Warning>> groups;
  for (Warning& warning : warnings) {
    std::vector<Warning>& group = groups[{warning.acknowledgement.has_value(), warning.id}];
    group.push_back(std::move(warning));
  }
  ViewRows rows{.schema = warning_columns(), .key = {}, .rows = {}, .frontier = {}};
  for (const auto& [key, group] : groups) {
    std::set<std::string> objects;
    for (const Warning& warning : group) objects.insert(warning.object);
    const Warning& origin = *std::ranges::min_element(group, {}, [](const Warning& one) { return one.cause.is_inherited; });
    SampledRow row;
    row.text(origin.id).text(origin.title).text(fmt::format("{}", fmt::join(objects, ", ")));
    row.text(origin.details).text(origin.remedy).boolean(origin.is_acknowledgeable());
    row.time(origin.acknowledgement ? origin.acknowledgement->time_us : streams::kNoTime);
    row.text(origin.acknowledgement ? origin.acknowledgement->user : "");
    add_listed_row(std::move(row), rows);
  }
  return rows;
}

}  // namespace weir::engine
