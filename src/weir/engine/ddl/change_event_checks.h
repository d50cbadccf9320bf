// What CREATE SOURCE and ALTER SOURCE ... REFRESH learn about a topic of Debezium's change events.
//
// Shard: runs on the engine's shard.
#pragma once

#include "weir/engine/context.h"
#include "weir/sql/binder/statement/derived_columns.h"

namespace weir::engine {

// If the topic has change events, stores their streams::EventColumns in `relation`, and warns of retention. A replaced source
// keeps the columns that it had.
Task<void> note_change_events(EngineContext* context, const sql::ResolveRequest* request, const sql::TopicSchemas* schemas,
                              sql::ResolvedRelation* relation, client::Patience patience);

}  // namespace weir::engine
