// Chooses the topic of a table whose statement names none, and deletes the generated topics that nothing uses any more.
//
// The default is the table's name. The table gets a generated name instead, which is added to its statement, if a renamed table
// uses that topic, if it has truncated rows, or if it has the rows of a dropped table and the statement asks for an empty one
// (docs/sql.md). A table that ALTER TABLE has moved keeps its new topic, even if the statement names the old one.
//
// Owner: DdlExecutor, which calls it under the DDL lock.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/catalog/object_store.h"
#include "weir/engine/warnings.h"

namespace weir::engine {

// A topic name that begins with `table` and has never been used.
std::string generate_topic_name(runtime::Environment& env, std::string_view table);
// "orders-" for "orders-0123456789ab". Empty if `topic` does not have the form of a generated name.
std::string_view generated_topic_prefix(std::string_view topic);

class DefaultTopics {
 public:
  struct Choice {
    std::string sql;                                // with the option `topic` where the default does not apply
    std::vector<TableTopic> topics = {};            // ObjectsFile::table_topics after the text
    std::set<std::string> unnamed = {};             // the tables for which the user has named no topic
    std::set<std::string> abandoned = {};           // the topics of dropped tables whose successors have another one
    std::map<std::string, Warnings> notices = {};   // by table
    std::map<std::string, Warnings> warnings = {};  // by table
  };

  DefaultTopics(EngineContext& context, const ObjectStore& store) : context_(context), store_(store) {}

  // `remaining` is the catalog without the unit that the text replaces. A unit adopts the topics of dropped tables, because it
  // declares its tables again at every load.
  Task<Choice> choose(std::string sql, const sql::Catalog* remaining, bool is_unit);
  // Updates ObjectsFile::table_topics for a change.
  void record(std::vector<TableTopic> chosen, Objects& next);
  Task<void> delete_unused(runtime::StopToken stopping);

 private:
  enum class OldRows : uint8_t {
    kStay,     // the table uses the topic, and table_redefinition.h decides whether it has them
    kAvoid,    // the table gets another topic
    kRenamed,  // another table still has them
  };
  // Returns the topic of a new table. `old_rows` applies if its default topic was created for an earlier table.
  Task<std::string> choose_new(std::string table, OldRows old_rows, Choice* choice);

  EngineContext& context_;
  const ObjectStore& store_;
  std::set<std::string> deleted_;  // still listed in the file
  MonoTime next_check_;
};

}  // namespace weir::engine
