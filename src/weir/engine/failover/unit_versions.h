// The texts that were loaded into the units of a group, so that a process which starts with an earlier version of its file does
// not undo a change. Performs no I/O.
#pragma once

#include <string>
#include <string_view>

#include "weir/engine/failover/catalog_state.h"

namespace weir::engine {

enum class UnitVersion : uint8_t { kNew, kCurrent, kEarlier };

// Considers all units, because the file may have been renamed.
UnitVersion find_unit_version(const CatalogState& catalog, std::string_view sql);

// The key in CatalogState::properties, and its value once `sql` has been loaded.
std::string unit_versions_property(std::string_view unit);
std::string unit_versions_with(const CatalogState& catalog, std::string_view unit, std::string_view sql);

// The unit of a file that processes may know by different names: the unit with its name, else the one that has a materialized
// view, an alert or a sink that the text defines.
std::string choose_group_unit(const ObjectsFile& file, const std::string& file_name, std::string_view sql);
// Errors: 42P07 if `sql` has none of the materialized views, sinks and alerts of the unit that it would replace.
Result<void> check_same_file(const ObjectsFile& file, const std::string& unit, std::string_view sql);

}  // namespace weir::engine
