#include "weir/engine/ddl/unit_name.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/prepare.h"
#include "weir/sql/statement_effects.h"

namespace weir::engine {
namespace {

// Any object of the user's unit of that name, or null.
const ObjectEntry* object_of_unit(std::span<const ObjectEntry> objects, std::string_view owner, std::string_view unit) {
  const auto found =
      std::ranges::find_if(objects, [&](const ObjectEntry& entry) { return entry.owner == owner && entry.unit == unit; });
  return found == objects.end() ? nullptr : &*found;
}

std::string unused_unit_name(std::span<const ObjectEntry> objects, const LoadedFile& file) {
  std::string name = file.unit;
  std::string_view directory = std::string_view(file.origin).substr(0, file.origin.rfind('/'));
  while (object_of_unit(objects, file.owner, name) != nullptr) {
    const size_t slash = directory.rfind('/');
    const bool is_last = slash == std::string_view::npos;
    name = fmt::format("{}/{}", is_last ? directory : directory.substr(slash + 1), name);
    directory = is_last ? std::string_view() : directory.substr(0, slash);
  }
  return name;
}

}  // namespace

void add_names_in_schema(std::string_view schema, std::vector<std::string>& names) {
  if (schema.empty()) return;
  for (size_t i = 0, count = names.size(); i < count; ++i) names.push_back(sql::name_in_schema(schema, names[i]));
}

UnitChoice choose_unit(std::span<const ObjectEntry> objects, LoadedFile file) {
  if (!file.unit.empty() && !file.schema.empty()) file.unit = fmt::format("{}:{}", file.schema, file.unit);
  if (file.unit.empty() || file.origin.empty()) return {file.unit};
  const std::string in_directory = "/" + file.unit;
  const auto has_file_name = [&](const ObjectEntry& entry) {
    return entry.unit == file.unit || entry.unit.ends_with(in_directory);
  };
  for (const ObjectEntry& entry : objects) {
    if (has_file_name(entry) && entry.owner == file.owner && entry.origin == file.origin) return {entry.unit};
  }
  std::vector<std::string> defined = sql::defined_names(file.sql);
  add_names_in_schema(file.schema, defined);
  std::ranges::sort(defined);
  for (const ObjectEntry& entry : objects) {
    if (has_file_name(entry) && std::ranges::binary_search(defined, entry.name)) return {entry.unit};
  }
  const ObjectEntry* const taken = object_of_unit(objects, file.owner, file.unit);
  // An emptied file removes its unit; if the unit's path is unknown, only the name can identify it.
  if (taken == nullptr || (taken->origin.empty() && sql::outline_of(file.sql).creates.empty())) return {file.unit};
  UnitChoice choice{unused_unit_name(objects, file)};
  choice.warning = fmt::format(
      "unit \"{}\" has no object in common with this file and is kept; this file is unit \"{}\". To replace a unit, name it with "
      "--unit",
      file.unit, choice.name);
  return choice;
}

}  // namespace weir::engine
