// Chooses the snapshot from which a query reads a view or the cache of a table. While a large view has no snapshot, a query that
// needs few of its rows gets a copy of them, and so does not wait until the keys are sorted.
//
// Shard: runs on the engine's shard.
#pragma once

#include "weir/sql/prepare.h"
#include "weir/streams/view/view.h"
#include "weir/streams/view/view_snapshot.h"

namespace weir::engine {

// In both calls, a null `query` stands for one that reads all rows.
// Whether the caller should prepare the view's snapshot before it calls pin_for_query().
bool needs_preparation(const streams::View& view, const sql::SelectRows* query);
// The result may lack the rows that `query` does not need.
streams::ViewSnapshotPtr pin_for_query(const streams::View& view, const sql::SelectRows* query);

}  // namespace weir::engine
