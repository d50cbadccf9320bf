// Dashboards and their results as JSON (docs/http.md, "Dashboards"). No I/O.
#pragma once

#include <string>
#include <vector>

#include "weir/columnar/batch.h"

namespace weir::sql {
class Catalog;
struct ColumnDescription;
struct Object;
}  // namespace weir::sql

namespace weir::engine {

struct Objects;

// Without `shows_sql`, the statement and the queries are replaced by a comment.
std::string dashboard_json(const sql::Object& object, const std::string& unit, bool shows_sql);
// Lists the dashboards of `visible`.
std::string dashboard_list_json(const Objects& objects, const sql::Catalog& visible);

// Formats a schema as [{"name":"user_id","type":"bigint"}].
std::string columns_json(const columnar::Schema& schema);
std::string columns_json(const columnar::Schema& schema, const std::vector<sql::ColumnDescription>& description);
// Appends a value as a JSON string, or null. Numbers are strings too, so that they keep their precision.
void append_json_cell(std::string& out, const columnar::Value& value);

}  // namespace weir::engine
