// Derives the columns of a source from the schemas of its topic, and merges them with those that it has (ALTER SOURCE ...
// REFRESH). Pure.
//
// Errors: kInvalidArgument.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/schema/schema.h"
#include "weir/sql/resolution.h"
#include "weir/streams/record_format.h"

namespace weir::sql {

struct SubjectSchemas {
  std::shared_ptr<const schema::Schema> latest;                                         // null if the data has no schema
  int32_t id = 0;                                                                       // 0 for the option `schema`
  std::vector<std::pair<int32_t, std::shared_ptr<const schema::Schema>>> earlier = {};  // with their IDs, oldest first
};

// What is known about a topic.
struct TopicSchemas {
  SubjectSchemas value;
  SubjectSchemas key = {};
  bool is_compacted = false;
  // For the format debezium: a recent record, whose envelopes declare the columns.
  std::string event_key = {};
  std::string event_value = {};
};

// The relation has a key if the topic is compacted or holds change events. The columns of `refreshed`, which may be null, are
// kept, and new ones follow them.
Result<ResolvedRelation> relation_of_schemas(const TopicSchemas& schemas, const streams::RecordFormat& format,
                                             const ResolvedRelation* refreshed);

// For declared columns: only the fields of the schemas. If the registry could not be read, `warning` says so.
Result<ResolvedRelation> relation_of_fields(const TopicSchemas& schemas, const streams::RecordFormat& format,
                                            const ResolvedRelation* refreshed, std::string_view warning);
// Stores the reader schemas of `format`.
void set_reader_schemas(const streams::RecordFormat& format, ResolvedRelation& relation);
void set_event_columns(const streams::EventColumns& columns, ResolvedRelation& relation);
void add_column_warning(ResolvedRelation& relation, std::string_view warning);

// These read the results of the above.
bool has_change_events(const ResolvedRelation& relation);
std::optional<streams::EventColumns> event_columns_of(const ResolvedRelation& relation);
Result<streams::RecordFormatPtr> format_for_relation(const ResolvedRelation& relation, streams::RecordFormat format);
// What the user should know about the columns, one per line. Empty for any other relation.
std::string derivation_warnings(const ResolvedRelation& relation);

}  // namespace weir::sql
