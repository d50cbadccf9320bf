// Applies prepared DDL statements to the list of stored statements. Performs no I/O.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/catalog/objects.h"
#include "weir/engine/catalog/owners.h"
#include "weir/engine/catalog/visible_objects.h"
#include "weir/engine/engine.h"

namespace weir::engine {

// The objects that remain after removing the unit that a text replaces. A reloaded unit must define all of its objects again.
struct RemainingObjects {
  ObjectsFile file;
  sql::Catalog catalog;
  size_t insert_at = 0;  // the index in `file` from which the unit's objects were removed
  std::vector<ObjectEntry> removed;
  const Objects* before = nullptr;
  Names stopped = {};  // the objects without state that DROP ... FORCE has made invalid
};

// Removes the objects of `unit` that belong to `owner`. Another user's objects in a unit of the same name stay, unless the text
// creates them again, that is, unless they are in `creates`.
RemainingObjects without_unit(const Objects& objects, const std::string& unit, const std::string& owner,
                              const std::vector<std::string>& creates);

// `rest.catalog` is the catalog after the statements. Returns the objects that they create or replace.
Names apply_statements(const std::vector<sql::Prepared>& prepared, const ExecuteOptions& options, const Owners& owners,
                       RemainingObjects& rest);
// "ALTER SINK name RESUME"
std::string resume_statement(const ObjectEntry& entry);
std::string alter_statement(const ObjectEntry& entry, std::string_view action);
void apply_pauses(const std::vector<sql::Prepared>& prepared, ObjectsFile& file);
void apply_resends(const std::vector<sql::Prepared>& prepared, int64_t now_us, ObjectsFile& file);
// Pauses the objects of EngineOptions::crashed. Returns false if none of them exists.
bool apply_crashes(const std::map<std::string, std::string>& crashed, ObjectsFile& file);

}  // namespace weir::engine
