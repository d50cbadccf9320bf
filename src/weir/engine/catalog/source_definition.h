// Derives the tables and topics of a source with a connector from the stored objects. Performs no I/O.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "weir/connect/source_connector.h"
#include "weir/engine/catalog/objects.h"

namespace weir::engine {

// Null unless `name` is a valid source with a connector.
sql::ObjectPtr connector_source_in(const Objects& objects, std::string_view name);
// False if either is null.
bool is_same_connector_source(const sql::ObjectPtr& a, const sql::ObjectPtr& b);
std::vector<connect::SourceTable> tables_of_source(const sql::Object& source, const Objects& objects);
// The topics of the tables that are stored with a source. `source` may be null.
std::set<std::string> stored_table_topics(const ObjectEntry* source);

struct ObsoleteTopics {
  std::vector<std::string> deleted;  // the checkpoint of a dropped source is last
  std::set<std::string> kept;        // their tables could not be planned, so the permission to delete them was not checked
};
// The topics of the source `name` in `before` that `next` no longer uses.
ObsoleteTopics obsolete_source_topics(const Objects& before, const Objects& next, const std::string& name);

}  // namespace weir::engine
