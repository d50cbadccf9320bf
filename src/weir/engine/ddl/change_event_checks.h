// What CREATE SOURCE and ALTER SOURCE ... REFRESH learn about a topic of Debezium's change events.
//
// Shard: runs on the engine's shard.
#pragma once

#include <string>

#include "weir/engine/context.h"
#include "weir/sql/resolution.h"

namespace weir::engine {

// Stores the columns of `newest_event`, which is empty if the topic has none, as those that later events must have. A
// replaced source keeps those that it had.
void note_event_columns(const sql::ResolveRequest& request, std::string_view newest_event, TimestampMs now,
                        sql::ResolvedRelation& relation);

// Warns of retention that would delete unchanged rows, and of transactions. Adds nothing for what it cannot find out.
Task<void> add_change_topic_warnings(client::Cluster* cluster, std::string topic, sql::ResolvedRelation* relation,
                                     client::Patience patience);

}  // namespace weir::engine
