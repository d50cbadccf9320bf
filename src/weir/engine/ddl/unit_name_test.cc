#include "weir/engine/ddl/unit_name.h"

#include <gtest/gtest.h>

namespace weir::engine {
namespace {

ObjectEntry loaded_object(std::string unit, std::string name, std::string origin) {
  ObjectEntry entry;
  entry.unit = std::move(unit);
  entry.name = std::move(name);
  entry.origin = std::move(origin);
  return entry;
}

std::string unit_for_view(const std::vector<ObjectEntry>& own, const std::string& origin, const std::string& view) {
  const std::string sql = view.empty() ? "" : "CREATE VIEW " + view + " AS SELECT * FROM t";
  return choose_unit(own, {.owner = "", .unit = "views.sql", .origin = origin, .sql = sql}).name;
}

// Property: files of the same name in different directories are different units, and each is matched with its own unit on reload.
TEST(UnitName, files_of_one_name_do_not_collide) {
  EXPECT_EQ(unit_for_view({}, "/a/shop/views.sql", "sales"), "views.sql");
  std::vector<ObjectEntry> own{loaded_object("views.sql", "sales", "/a/shop/views.sql")};
  EXPECT_EQ(unit_for_view(own, "/a/billing/views.sql", "bills"), "billing/views.sql");
  own.push_back(loaded_object("billing/views.sql", "bills", "/a/billing/views.sql"));
  EXPECT_EQ(unit_for_view(own, "/b/billing/views.sql", "other"), "b/billing/views.sql");
  EXPECT_EQ(unit_for_view(own, "/views.sql", "other"), "/views.sql");
  EXPECT_EQ(unit_for_view(own, "/a/billing/views.sql", "renamed"), "billing/views.sql");
  EXPECT_EQ(unit_for_view(own, "/a/shop/views.sql", ""), "views.sql");
  EXPECT_NE(unit_for_view(own, "/a/empty/views.sql", ""), "views.sql");
}

// Property: a file that has moved, or that an earlier release loaded, replaces its unit. A unit name without a path is used
// unchanged.
TEST(UnitName, a_file_is_recognized_by_its_objects) {
  for (const char* origin : {"/build-1/views.sql", ""}) {
    const std::vector<ObjectEntry> own{loaded_object("views.sql", "sales", origin)};
    EXPECT_EQ(unit_for_view(own, "/build-2/views.sql", "sales"), "views.sql");
    EXPECT_EQ(unit_for_view(own, "/billing/views.sql", "bills"), "billing/views.sql");
    EXPECT_EQ(unit_for_view(own, "", "bills"), "views.sql");
  }
  EXPECT_EQ(unit_for_view({loaded_object("views.sql", "sales", "")}, "/shop/views.sql", ""), "views.sql");
}

// Property: another user's unit does not occupy the name, even if it was loaded from the same path.
TEST(UnitName, users_have_their_own_units) {
  std::vector<ObjectEntry> objects{loaded_object("views.sql", "sales", "/a/views.sql"),
                                   loaded_object("b/views.sql", "bills", "/b/views.sql")};
  for (ObjectEntry& entry : objects) entry.owner = "User:ann";
  EXPECT_EQ(unit_for_view(objects, "/b/views.sql", "mine"), "views.sql");
}

}  // namespace
}  // namespace weir::engine
