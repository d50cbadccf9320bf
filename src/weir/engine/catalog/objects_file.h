// The stored form of the engine's objects: the statements that created them, in order, and the job of each.
//
// Format: docs/formats/sql-objects.md. Version 4 is written, and the earlier ones are read too.
//
// Errors: kMalformedFile; kUnsupportedVersion for a file of a later release.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/alert/silence.h"
#include "weir/base/error.h"
#include "weir/base/uuid.h"
#include "weir/engine/warning.h"
#include "weir/sql/object_kind.h"
#include "weir/sql/schema_names.h"
#include "weir/streams/resume_request.h"
#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::codec {
struct JsonValue;
}

namespace weir::sql {
struct Resolution;
}

namespace weir::engine {

struct StoredStatement {
  std::string sql;
  int planner = 1;                                         // the value of sql::kPlannerVersion when the statement was executed
  std::shared_ptr<const sql::Resolution> resolution = {};  // see sql/resolution.h
  friend bool operator==(const StoredStatement&, const StoredStatement&) = default;
};

// The inputs needed to reproduce the plan that a stored state belongs to.
struct PlanRecipe {
  // The statements of the object's dependencies, then its own. Empty if the current statements produce the same plan.
  std::vector<StoredStatement> statements = {};
  // If set, the plan recomputes every materialized view that it reads except these. If not, it subscribes to all of them.
  std::optional<std::vector<std::string>> not_inlined = {};
  friend bool operator==(const PlanRecipe&, const PlanRecipe&) = default;
};

// The earlier definition of a replaced view. It serves reads until the new one has caught up.
struct PreviousVersion {
  uint64_t job = 0;
  PlanRecipe recipe;
  friend bool operator==(const PreviousVersion&, const PreviousVersion&) = default;
};

struct Pause {
  enum class Cause : uint8_t {
    kUser,          // ALTER ... PAUSE
    kMemory,        // resumes automatically when the limits allow `bytes`
    kCrash,         // the object was executing during two crashes
    kCrashOnLoad,   // the object crashed the process even while paused, so it is neither planned nor opened
    kDroppedInput,  // DROP ... FORCE. Only its recipe is planned, which lists all statements
  };
  Cause cause = Cause::kUser;
  std::string reason;
  uint64_t bytes = 0;
  bool needs_rebuild = false;  // with kDroppedInput: it relies on the history of a view that no longer exists
  bool awaits_choice = false;  // with kUser: a restore or an import has paused it, and no user has confirmed that

  bool is_chosen() const { return cause == Cause::kUser && !awaits_choice; }
  friend bool operator==(const Pause&, const Pause&) = default;
};

struct TopicOffsets {
  std::string topic;
  Uuid id = {};
  std::vector<int64_t> offsets = {};  // by partition; 0 for those after the last
  int64_t compacted = 0;              // compaction had already removed at least this many of the later records
  friend bool operator==(const TopicOffsets&, const TopicOffsets&) = default;
};

// What the state of a dataflow was computed from. It is empty for the state of an earlier release.
struct StateHistory {
  int64_t built_us = 0;                        // when it started without state
  std::vector<TopicOffsets> first = {};        // where it began to read
  std::vector<TopicOffsets> lookup_ends = {};  // where the tables of its lookups ended at that time
  int64_t edited_us = 0;                       // the last edit that applied only from then on; 0 if there was none
  std::vector<TopicOffsets> table_ends = {};   // it omits the records that were superseded before these offsets
  friend bool operator==(const StateHistory&, const StateHistory&) = default;
};

// Identifies saved versions: the name of the view, and FrozenVersion::since_us.
using VersionIds = std::map<std::string, int64_t, std::less<>>;

// Marks a dataflow that keeps running as it was before an edit: a saved version of a view, or a sink or an alert that waits for
// ACCEPT. Its recipe lists all statements.
struct FrozenVersion {
  enum class Cause : uint8_t {
    kRebuilt,    // its successor lacks history
    kDropped,    // its file no longer defines it
    kFromNowOn,  // its successor applies another definition from the edit on
    kNarrowed,   // its successor continues from a part of its state
    kReverted,   // a saved version has replaced it
    kInput,      // it is saved only while another frozen version reads it
  };
  int64_t since_us = 0;  // the same for all dataflows of one edit, and greater for a later edit
  Cause cause = Cause::kRebuilt;
  VersionIds inputs = {};                // the saved versions that it reads. Of all other views, it reads the current version
  VersionIds awaited = {};               // of a sink or an alert: the edits to accept, which may include its own
  std::vector<std::string> edited = {};  // those of its dependencies whose statements the edit has changed
  friend bool operator==(const FrozenVersion&, const FrozenVersion&) = default;
};

struct ObjectEntry {
  std::string unit;
  std::string name;
  sql::ObjectKind kind = {};
  std::string sql;
  uint64_t job = 0;         // 0 for sources, tables and plain views, which have no job
  int64_t since_us = 0;     // when an alert replaced its predecessor; otherwise 0
  std::string owner = {};   // the user who created or replaced it, "User:alice"; empty for this process or its owner
  std::string host = {};    // the owner's address, for ACLs
  Uuid user = {};           // the owner's user id (auth/access_control.h)
  std::string origin = {};  // the path of the unit's file on the client; empty if unknown
  int planner = 1;
  PlanRecipe recipe = {};
  std::optional<PreviousVersion> previous = {};
  std::optional<Pause> pause = {};
  std::map<std::string, std::string> comments = {};        // as in sql::Object
  std::shared_ptr<const sql::Resolution> resolution = {};  // see sql/resolution.h
  std::vector<alert::Withdrawal> withdrawals = {};         // the latest of an alert, oldest first
  std::vector<alert::Silence> silences = {};               // of an alert; some may have expired
  std::optional<streams::ResumeRequest> resume = {};       // the last one; its job may have applied it
  std::string unknown_kind = {};                           // of a later release; the object is then an invalid source
  StateHistory history = {};
  bool is_continued = false;  // its state was converted from that of another definition
  std::optional<FrozenVersion> frozen = {};
  uint64_t message_tag = 0;                                   // of an alert: chosen at its creation, and kept by every edit
  std::vector<WarningAcknowledgement> acknowledgements = {};  // some may no longer apply
  bool has_lost_state = false;               // weir tier restore has brought it back, and it has not been rebuilt since
  std::optional<sql::SchemaLoad> load = {};  // how it was loaded
  int64_t resent_us = 0;                     // the time of its last RESEND, or 0; its job may have applied it
  std::string identity = {};                 // names it in ACLs, and is never reused; if empty, `name` does
  // Set while a view serves rows that an edit is about to replace: the principals that could read it before the edit.
  std::optional<std::vector<std::string>> earlier_readers = {};
  bool was_unauthorized = false;  // its owner has lacked a permission, and it has not caught up since
  streams::FormerRows former_rows = streams::FormerRows::kReplaceable;  // of a sink for a table, when it was built

  const std::string& identity_or_name() const { return identity.empty() ? name : identity; }
  // The job that serves reads.
  uint64_t serving_job() const { return previous ? previous->job : job; }
  bool is_view() const { return kind == sql::ObjectKind::kMaterializedView; }
  bool is_output() const { return kind == sql::ObjectKind::kSink || kind == sql::ObjectKind::kAlert; }
  bool is_saved() const { return frozen && frozen->awaited.empty(); }
  bool has_dropped_input() const { return pause && pause->cause == Pause::Cause::kDroppedInput; }
  friend bool operator==(const ObjectEntry&, const ObjectEntry&) = default;
};

// One fact about the topic of a table. It outlives the table.
struct TableTopic {
  enum class Fact : uint8_t {
    kCreated,        // for a table whose statement named no topic; no other table adopts it unless its statement names it
    kTruncated,      // TRUNCATE has removed its rows from their table
    kMissingValue,   // a table that was dropped or replaced had `value` as the WHEN MISSING value of the field `column`
    kTopicId,        // the other facts are about the topic with the ID `value`
    kDefinition,     // `value` is the statement of the table `column`, which no longer reads the topic
    kReplaceable,    // DROP TABLE without FORCE has removed the table `column`; `value` is a TableStart at that time
    kOmittedColumn,  // a new definition has omitted the column with the field `column` and the declaration `value`
    kDroppedField,   // ALTER TABLE has dropped the column with the field `column`
    kMovedFrom,      // ALTER TABLE has copied the rows of the table `column` here from the topic `value`
    kOfCopy,         // an isolated load has written to the topic with the ID `value`
    kFormerOutput,   // a sink or a source that was dropped or edited has written to it
    kUnknown,        // of a later release; `value` is its text
  };
  std::string name;
  bool is_generated = false;  // Weir chose a unique name, and deletes the topic once no object uses it
  Fact fact = Fact::kCreated;
  std::string column = {};
  std::string value = {};
};

// The entry that states the same fact as `wanted`, whether or not it is generated. Null if there is none.
const TableTopic* find_table_topic(const std::vector<TableTopic>& entries, const TableTopic& wanted);

// What a sink that has left its target had computed the rows there from. See former_sinks.h.
struct FormerSink {
  uint32_t target = 0;                                 // a checksum of the part of the target's name that all its spellings share
  uint32_t location = 0;                               // a checksum of the whole name, which may be secret
  std::map<std::string, StateHistory> histories = {};  // by name: the sink, and the views below it
  // Its target may also have rows that it has not computed: from before a recovery with loss, or of an earlier sink.
  bool has_older_rows = false;
  friend bool operator==(const FormerSink&, const FormerSink&) = default;
};

struct ObjectsFile {
  uint64_t next_job = 1;
  std::vector<ObjectEntry> objects;
  std::vector<TableTopic> table_topics = {};  // oldest first
  std::vector<ObjectEntry> saved = {};        // frozen versions of views, and dropped outputs; oldest first
  std::vector<FormerSink> former_sinks = {};  // oldest first

  bool is_empty() const { return objects.empty() && saved.empty(); }
};

// The entries that text_of() has last written, in order, each with its text.
using EntryTexts = std::vector<std::unique_ptr<std::pair<ObjectEntry, std::string>>>;

std::string text_of(const ObjectsFile& file, EntryTexts* cache = nullptr);
Result<ObjectsFile> parse_objects_file(std::string_view text);
// Unlike parse_objects_file(), accepts statements of later planner versions, which check_planner_versions() rejects.
Result<ObjectsFile> parse_objects(const codec::JsonValue& json);
Result<void> check_planner_versions(const ObjectsFile& file);
Result<void> check_planner_version(int planner);

inline constexpr uint64_t kCatalogVersion = 3;  // of the shared catalog; continues the versions of this file
// Whether the content of a file `objects` is the copy of a shared catalog, or an import marker.
bool is_catalog_copy(std::string_view text);

}  // namespace weir::engine
