// Chooses the unit that a loaded file replaces. Performs no I/O.
//
// A unit has the name of its file, "views.sql", and files in different directories can have the same name. In this order:
//   1. the unit that was last loaded from the same path;
//   2. a unit of that file name that has an object which the text defines: the file has moved, or its path was not recorded;
//   3. a new unit: the file name, with as many directories before it as make it unique ("billing/views.sql").
// The name of a file that is loaded into a schema is "dev:views.sql", so one file in two schemas is two units.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/catalog/objects_file.h"

namespace weir::engine {

struct UnitChoice {
  std::string name;
  std::string warning = {};  // set if the file name was already in use
};

struct LoadedFile {
  std::string owner;   // see ObjectEntry::owner; only rule 2 considers the units of other users
  std::string unit;    // the file's name
  std::string origin;  // the file's path; if empty, `unit` is chosen
  std::string_view sql;
  std::string_view schema = {};  // of weir sql load --schema
};

// Adds the names that `names` stand for in a file that is loaded into `schema`, which may be empty.
void add_names_in_schema(std::string_view schema, std::vector<std::string>& names);

UnitChoice choose_unit(std::span<const ObjectEntry> objects, LoadedFile file);

}  // namespace weir::engine
