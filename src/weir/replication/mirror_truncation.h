// Applies a metadata::MirrorTruncation to a replica that has not applied it yet.
//
// Errors are logged. A follower then truncates as its leader tells it, and a leader requests the truncation again.
#pragma once

#include "weir/metadata/mirror_partition.h"
#include "weir/replication/partition.h"

namespace weir::replication {

metadata::MirrorTruncation mirror_truncation_of(const metadata::MetadataImage& image, const MirrorTopic& topic, PartitionId id);

// Whether `log` has records that the truncation should have removed.
bool has_truncated_records(const storage::Log& log, const metadata::MirrorTruncation& truncation);

// Call before Partition::apply().
Task<void> apply_mirror_truncation(runtime::Environment& environment, storage::LogManager& logs, Partition& partition,
                                   metadata::MirrorTruncation truncation);
// For a log that has no Partition yet.
Task<void> apply_mirror_truncation(runtime::Environment& environment, storage::LogManager& logs, storage::Log& log,
                                   metadata::MirrorTruncation truncation);

}  // namespace weir::replication
