// The options and results of a statement.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/columnar/batch.h"
#include "weir/engine/object_change.h"
#include "weir/engine/warning.h"
#include "weir/engine/warnings.h"
#include "weir/streams/frontier.h"

namespace weir::engine {

struct DataflowDefinition;  // catalog/definitions.h
struct Request;             // request.h

struct ViewRows {
  columnar::Schema schema;
  std::vector<size_t> key;
  std::vector<std::vector<columnar::Value>> rows;
  streams::Frontier frontier;
  Warnings warnings = {};                     // why the result is incomplete
  std::shared_ptr<const void> memory = {};    // charges the rows to the memory budget until it is released
  std::vector<Warning> warning_objects = {};  // of the relations that were read, including acknowledged ones
};

struct ExecuteOptions {
  std::string unit = {};                  // the text replaces the caller's objects of this unit; empty for no unit
  std::string origin = {};                // the path of the unit's file on the client; empty if unknown
  bool dry_run = false;                   // report what DDL would change, and change nothing
  std::shared_ptr<Request> request = {};  // null if the statement has no session, as in Engine's methods
  bool skips_known_version = false;       // do nothing if the shared catalog has, or has had, this text as a unit
  std::string if_version = {};            // the last statement must replace this version of its object (definition_version.h)
  bool is_strict = false;                 // reject loss, implied drops, and effects outside Weir
  bool accepts = false;                   // sinks and alerts do not wait for ACCEPT
  // Set by Engine. Receives the alerts with receivers that the text creates.
  std::vector<DataflowDefinition>* new_alerts = nullptr;
  bool uses_session_names = false;  // set by Engine: the text is the client's, so the search path of `request` applies
};

struct StatementResult {
  std::string tag;                    // "CREATE MATERIALIZED VIEW", "SELECT 3"
  std::string text;                   // the output of EXPLAIN or SHOW
  std::optional<ViewRows> rows = {};  // the result of SELECT
  Warnings warnings = {};             // set only for a statement that returns no rows
  // Set in the last result of a DDL script. A script that has no statements but drops objects has one result, with an empty tag.
  std::vector<ObjectChange> changes = {};
  std::string unit = {};
  Warnings notices = {};  // remarks that need no action
};

// The schema for the text of EXPLAIN or SHOW, for clients that expect rows: one column, with one row per line.
columnar::Schema text_columns(std::string_view tag);

struct StatementDescription {
  std::optional<columnar::Schema> columns;  // nullopt if the statement returns no rows
  std::vector<columnar::Type> parameters;
};

}  // namespace weir::engine
