// Facts about the records of a topic that outlive its table. They are entries of ObjectsFile::table_topics. No I/O.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/catalog/objects_file.h"

namespace weir::sql {
class TableText;
}

namespace weir::engine {

class TopicNotes {
 public:
  using Fact = TableTopic::Fact;

  // `entries` outlives this object.
  TopicNotes(std::vector<TableTopic>& entries, std::string topic) : entries_(entries), topic_(std::move(topic)) {}

  const std::string& topic() const { return topic_; }
  // Null if there is none.
  const TableTopic* find(Fact fact, std::string_view column = {}) const;
  // The values, by column.
  std::map<std::string, std::string> all(Fact fact) const;
  void set(Fact fact, const std::string& column = {}, const std::string& value = {});
  void erase(Fact fact, std::string_view column);

  // Forgets everything if the notes are about another topic of this name.
  void check_id(const Uuid& id);
  // For a table that reads none of the existing records.
  void forget_records();
  void note_missing_values(const sql::TableText& table);
  // The table has moved to the topic `next`. Its statements may go on naming this topic, or those from which it came.
  void note_move(const std::string& table, const std::string& next, bool keeps_rows);

 private:
  std::vector<TableTopic>& entries_;
  std::string topic_;
};

// The fields of dropped and omitted columns, by topic.
std::multimap<std::string, std::string> former_fields_of(const std::vector<TableTopic>& entries);

}  // namespace weir::engine
