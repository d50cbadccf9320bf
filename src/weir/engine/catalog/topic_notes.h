// Facts about the records of a topic that outlive its table. They are entries of ObjectsFile::table_topics. No I/O.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/catalog/objects_file.h"
#include "weir/sql/catalog.h"

namespace weir::engine {

struct TopicNotes {
  bool is_truncated = false;
  std::map<std::string, std::string> missing_values = {};  // by column
};

TopicNotes notes_of_topic(const std::vector<TableTopic>& entries, std::string_view topic);
// Notes the WHEN MISSING values of a table.
void note_missing_values(const sql::Object& table, std::vector<TableTopic>& entries);
// Returns the statement of a table, with the noted values for the columns that have no WHEN MISSING.
std::string with_noted_values(const sql::Object& table, const TopicNotes& notes);

}  // namespace weir::engine
