// The part of a DDL change that gives a table a new topic, which has been filled before (table_rebuild.h, table_rewrite.h).
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/engine/catalog/objects_file.h"
#include "weir/engine/catalog/topic_extent.h"
#include "weir/engine/ddl/output_drain.h"
#include "weir/engine/request.h"
#include "weir/engine/warnings.h"
#include "weir/sql/prepare.h"

namespace weir::engine {

// An ALTER TABLE that must copy the rows is executed twice: as a dry run, which sets `altered`, and after the copy.
struct TableRewrite {
  std::optional<sql::CreateSource> altered;
  std::optional<TopicExtent> copied;  // of the old topic
  bool may_be_stored = false;         // the change has passed its last check, so the copy must not be deleted
};

struct TopicSwitch {
  // Gives the binder of ALTER TABLE the new topic, and the session's settings for its conversions.
  void configure(sql::Catalog& catalog, const Request& request) const;
  // Completes this from the statements of the text. Errors: 0A000 if one must copy rows and `rewrite` is null.
  Result<void> follow(const std::vector<sql::Prepared>& statements);
  bool awaits_copy() const { return keeps_rows && !rewrite->copied; }
  void add_notes(std::vector<TableTopic>& entries) const;
  // Makes the topic of `replaced` read-only, and the abandoned ones that no object of `next` uses, if their brokers can.
  // Errors: 55006 if a topic has records that were not copied or drained.
  Task<Result<void>> close_old_topics(EngineContext* context, const sql::Catalog* next);
  // For a change that has failed, and has left the catalog `current`.
  Task<void> reopen_topics(EngineContext* context, const sql::Catalog* current) const;
  // For a topic that has stayed writable.
  Task<void> report_late_records(EngineContext* context, Warnings* warnings) const;
  // By topic: the records that were copied or drained.
  std::map<std::string, TopicExtent> handled() const;

  std::string generated = {};       // the result of generate_topic_name() that the statement names, or empty
  sql::ObjectPtr replaced = {};     // the table from which the statement was derived. It must be unchanged. May be null
  bool keeps_rows = false;          // the new topic has the rows of `replaced`
  TableRewrite* rewrite = nullptr;  // set if the text is a single ALTER TABLE
  // By the topic of a truncated or dropped table: the records that its sinks and alerts have handled.
  std::map<std::string, TopicExtent> drained = {};
  // If set, a change that needs a drain is not stored, and fills this in instead.
  OutputDrain* drain = nullptr;
  std::set<std::string> abandoned = {};  // see DefaultTopics::Choice
  std::set<std::string> closed = {};     // the topics whose option close_old_topics() may have changed
};

}  // namespace weir::engine
