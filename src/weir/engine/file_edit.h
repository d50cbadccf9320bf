// Applies prepared DDL statements to the list of stored statements. Pure.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/engine.h"
#include "weir/engine/objects.h"
#include "weir/engine/owners.h"
#include "weir/engine/visible_objects.h"

namespace weir::engine {

// The objects without those that a text replaces: a unit that is loaded again defines all of its objects.
struct Remainder {
  ObjectsFile file;
  sql::Catalog catalog;
  size_t place = 0;  // in the file, where the unit's objects were
  std::vector<ObjectEntry> removed;
};

// Takes out the objects of `unit` that belong to `owner`. Another user's objects of a unit of that name stay, unless the text
// creates them again: `creates` has its names.
Remainder without_unit(const Objects& objects, const std::string& unit, const std::string& owner,
                       const std::vector<std::string>& creates);

// `rest.catalog` is the catalog after the statements. Returns the objects that they create or replace.
Names apply_statements(const std::vector<sql::Prepared>& prepared, const ExecuteOptions& options, const Owners& owners,
                       Remainder& rest);
void apply_pauses(const std::vector<sql::Prepared>& prepared, ObjectsFile& file);
// Pauses the objects of EngineOptions::crashed. False: none of them exists.
bool apply_crashes(const std::map<std::string, std::string>& crashed, ObjectsFile& file);

}  // namespace weir::engine
