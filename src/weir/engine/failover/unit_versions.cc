#include "weir/engine/failover/unit_versions.h"

#include <algorithm>

#include "weir/base/sql_state.h"
#include "weir/sql/statement_effects.h"

namespace weir::engine {
namespace {

constexpr size_t kUnitVersionsMax = 1000;  // beyond it, the oldest are forgotten

// The value of the property is a sequence of these, oldest first.
std::string unit_version_item(std::string_view sql) { return fingerprint(sql) + " "; }

}  // namespace

UnitVersion find_unit_version(const CatalogState& catalog, std::string_view sql) {
  const std::string item = unit_version_item(sql);
  for (const auto& [key, items] : catalog.properties) {
    if (key.starts_with(unit_versions_property("")) && items.contains(item))
      return items.ends_with(item) ? UnitVersion::kCurrent : UnitVersion::kEarlier;
  }
  return UnitVersion::kNew;
}

std::string unit_versions_property(std::string_view unit) { return "unit versions " + std::string(unit); }

std::string unit_versions_with(const CatalogState& catalog, std::string_view unit, std::string_view sql) {
  const std::string item = unit_version_item(sql);
  const auto known = catalog.properties.find(unit_versions_property(unit));
  std::string items = known == catalog.properties.end() ? "" : known->second;
  if (const size_t at = items.find(item); at != std::string::npos) items.erase(at, item.size());
  if (items.size() >= kUnitVersionsMax * item.size()) items.erase(0, item.size());
  return items + item;
}

std::string choose_group_unit(const ObjectsFile& file, const std::string& file_name, std::string_view sql) {
  if (std::ranges::count(file.objects, file_name, &ObjectEntry::unit) > 0) return file_name;
  const std::vector<std::string> defined = sql::defined_names(sql);
  for (const ObjectEntry& entry : file.objects) {
    const bool is_declaration = entry.job == 0 || entry.kind == sql::ObjectKind::kSource || entry.kind == sql::ObjectKind::kTable;
    if (!is_declaration && !entry.unit.empty() && std::ranges::count(defined, entry.name) > 0) return entry.unit;
  }
  return file_name;
}

Result<void> check_same_file(const ObjectsFile& file, const std::string& unit, std::string_view sql) {
  const std::vector<std::string> defined = sql::defined_names(sql);
  const ObjectEntry* dropped = nullptr;
  for (const ObjectEntry& entry : file.objects) {
    if (entry.unit != unit || entry.job == 0) continue;
    if (std::ranges::count(defined, entry.name) > 0) return {};
    dropped = &entry;
  }
  if (dropped == nullptr) return {};
  return fail(SqlState::kDuplicateTable,
              "the group runs another file named \"" + unit + "\", whose objects, such as \"" + dropped->name +
                  "\", would all be dropped; rename this file, or replace the other with weir sql load");
}

}  // namespace weir::engine
