// The relations of the schema weir, which show the state of the cluster and of the SQL objects (docs/system-views.md).
//
// They are system tables that stored queries may read too. A plan reads one like a materialized view of another job. An object
// with the same name, such as "weir.nodes", hides the system view, and can be created only while no object reads that view.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "weir/sql/catalog.h"

namespace weir::sql {

inline constexpr std::string_view kSystemViewSchema = "weir";

// The columns, in the format of pg_catalog/system_columns.h; the default type is int8. The key columns come first, and is_stale
// last. The state of jobs depends on these columns, so a released view must keep them.
extern const std::string_view kSystemViewColumns;

// The plan leaves of the views to which a planner version has added columns. The leaf with the view's own name has the earlier
// columns, so one job can read both.
inline constexpr std::string_view kViewsWithWatermarks = "weir.views#2";
inline constexpr std::string_view kConnectorsWithFailingSince = "weir.connectors#2";
std::string_view system_view_of_leaf(std::string_view leaf);
// The leaf with all columns of the relation `name`.
std::string_view latest_leaf_of(std::string_view name);
// The system view without the added columns.
ObjectPtr first_version_of(std::string_view name);

inline constexpr std::string_view kRetentionHoldsView = "weir.retention_holds";

// These two have no is_stale, and the permissions of the alerts instead of that on the cluster.
inline constexpr std::string_view kFiringsView = "weir.firings";
inline constexpr std::string_view kDeliveriesView = "weir.deliveries";
inline bool is_firing_view(std::string_view name) { return name == kFiringsView || name == kDeliveriesView; }
enum class ReadDepth : uint8_t { kInlined, kAllInputs };  // kInlined follows only plain views and functions
// Whether one of `names` is such a view, or reads one.
bool reads_firings(const Catalog& catalog, std::vector<std::string> names, ReadDepth depth);

// Whether `name` is the qualified name of a system view.
bool is_system_view(std::string_view name);
// Whether `name` refers to a system view in `catalog`.
bool is_system_view(const Catalog& catalog, std::string_view name);
// The number of leading columns that identify a row of the system view.
size_t system_view_key_size(std::string_view name);
// A view that stores the rows of its only input, by the key of the system view. `name` is that of a plan leaf.
streams::ViewDefinition system_view_definition(std::string_view name);

}  // namespace weir::sql
