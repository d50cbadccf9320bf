// What a sink or an alert does outside Weir when its input is computed again. Pure.
#pragma once

#include <string>

#include "weir/engine/catalog/definitions.h"
#include "weir/engine/object_change.h"

namespace weir::engine {

// Whether it is a sink, a source with a connector, or a table that such a source captures.
bool writes_to_its_topic(const sql::Object& object);
// Of a connector sink: the part of the target's name that all its spellings share.
std::string target_stem(const DataflowDefinition& sink);
// Always true for two alerts.
bool has_same_target(const DataflowDefinition& old, const DataflowDefinition& next);
// Also true for another spelling of the target, and for any two URLs that may lead to the same service.
bool may_have_same_target(const DataflowDefinition& old, const DataflowDefinition& next);
// Whether both have a connector, and its URL or table differs.
bool has_other_location(const DataflowDefinition& old, const DataflowDefinition& next);
// Whether `next` has another kind of receiver, which would get the rows that the connector of `old` has yet to deliver.
bool has_other_connector(const DataflowDefinition& old, const DataflowDefinition& next);
// Whether it is an alert that sends messages about rows that are older than its state.
bool notifies_old_rows(const DataflowDefinition& output);
// Whether two alerts have a notification with the same address or URL.
bool has_common_receiver(const DataflowDefinition& one, const DataflowDefinition& other);
// Null `rebuilt`: it keeps its state, and receives the difference of a view.
ObjectChange::Effect effect_of(const DataflowDefinition& old, const DataflowDefinition* rebuilt);
// 'topic "a"' or 'table "b"'. Empty for an alert. Never contains a URL, which may be secret.
std::string target_name_of(const DataflowDefinition& output);

}  // namespace weir::engine
