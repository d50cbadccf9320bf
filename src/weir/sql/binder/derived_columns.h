// Derives the columns of a source from the schemas of its topic, and merges them with those that it has (ALTER SOURCE ...
// REFRESH). Pure.
//
// Errors: kInvalidArgument.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/schema/schema.h"
#include "weir/sql/resolution.h"
#include "weir/streams/record_format.h"

namespace weir::sql {

// What is known about a topic whose columns are not declared.
struct TopicSchemas {
  std::shared_ptr<const schema::Schema> value;  // null for text and debezium
  std::shared_ptr<const schema::Schema> key = {};
  std::vector<std::shared_ptr<const schema::Schema>> earlier_values = {};  // newest first
  bool is_compacted = false;
  // For the format debezium: a recent record, whose envelopes declare the columns.
  std::string event_key = {};
  std::string event_value = {};
};

// The relation has a key if the topic is compacted or holds change events. The columns of `refreshed`, which may be null, are
// kept, and new ones follow them.
Result<ResolvedRelation> relation_of_schemas(const TopicSchemas& schemas, const streams::RecordFormat& format,
                                             const ResolvedRelation* refreshed);

// These read a result of relation_of_schemas().
bool has_change_events(const ResolvedRelation& relation);
Result<streams::RecordFormatPtr> format_for_relation(const ResolvedRelation& relation, streams::RecordFormat format);
// What the user should know about the columns, one per line. Empty for any other relation.
std::string derivation_warnings(const ResolvedRelation& relation);

}  // namespace weir::sql
