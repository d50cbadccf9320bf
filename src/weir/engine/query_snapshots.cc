#include "weir/engine/query_snapshots.h"

#include <algorithm>

#include "weir/sql/planner/access_path.h"
#include "weir/streams/view/view_publication.h"

namespace weir::engine {
namespace {

// Nullopt unless all readers of the relation look up whole keys, whatever the other relations contain.
std::optional<streams::RowSelection> looked_up_keys(const sql::AccessPlan& plan, size_t relation, const streams::View& view) {
  sql::AccessPaths paths(plan);
  paths.set_relation(relation, sql::StoredRelation{.key = view.definition().key, .indexes = {}, .rows = view.rows()});
  streams::RowSelection selection;
  while (std::optional<sql::AccessPath> path = paths.next()) {
    for (sql::AccessPath::Scan& scan : path->scans) {
      if (!scan.request.intervals) return std::nullopt;
      for (streams::KeyInterval& interval : *scan.request.intervals) {
        if (!interval.is_point) return std::nullopt;
        selection.keys.push_back(std::move(interval.begin));
      }
    }
  }
  return selection;
}

// Nullopt if the query should read the view's snapshot.
std::optional<streams::RowSelection> rows_to_copy(const streams::View& view, const sql::SelectRows* query) {
  if (query == nullptr || !view.publication().is_slow_to_prepare()) return std::nullopt;
  const sql::AccessPlan plan = sql::plan_access(*query);
  const auto found = std::ranges::find(plan.relations, view.name(), &sql::AccessPlan::Relation::name);
  if (found == plan.relations.end()) return std::nullopt;
  const auto relation = static_cast<size_t>(found - plan.relations.begin());
  const sql::AccessPlan::Reader& reader = *std::ranges::find(plan.readers, relation, &sql::AccessPlan::Reader::relation);
  // A relation with a limit has one reader. Unless the view has spilled, LIMIT returns its lowest keys.
  const bool takes_any_rows = reader.limit && reader.limit->order.empty() && !reader.limit->has_ties && reader.filters.empty() &&
                              reader.condition.is_true() && view.row_table().spilled_bytes() > 0;
  std::optional<streams::RowSelection> selection =
      takes_any_rows ? streams::RowSelection{.any_rows = reader.limit->count} : looked_up_keys(plan, relation, view);
  return selection && view.publication().may_copy(*selection) ? std::move(selection) : std::nullopt;
}

}  // namespace

bool needs_preparation(const streams::View& view, const sql::SelectRows* query) {
  return view.publication().current() == nullptr && !rows_to_copy(view, query);
}

streams::ViewSnapshotPtr pin_for_query(const streams::View& view, const sql::SelectRows* query) {
  const std::optional<streams::RowSelection> selection = rows_to_copy(view, query);
  streams::ViewSnapshotPtr copy = selection ? view.publication().copy_rows(*selection) : nullptr;
  return copy != nullptr ? copy : view.pin();
}

}  // namespace weir::engine
