// The records of recoveries (protocol/weir/recovery_state.h) that a mirror writes or copies. All functions are pure.
#pragma once

#include "weir/metadata/image.h"
#include "weir/mirror/sync/promotion.h"
#include "weir/protocol/weir/recovery_state.h"

namespace weir::mirror {

// The ID of a record that `mirror` writes has its random half from `random`, and the other from the mirror's ID. The next
// coordinator thereby knows which topics have their record.
inline Uuid promotion_id(const MirrorDefinition& mirror, Uuid random) { return {random.high, mirror.id.low}; }

// The record of the topics that are due to become writable and are in no record of this mirror. It lacks the ID and the time.
Recovery plan_promotion(const metadata::MetadataImage& image, const MirrorDefinition& mirror, const Recoveries& known,
                        const std::vector<admin::MirrorTopicStatus>& topics, const std::map<std::string, MirrorPhase>& due,
                        const SourceEnds& ends);

// A recovery of the source as this cluster stores it. The effects are kept if the mirror copies the objects.
Recovery copied_recovery(const Recovery& original, const MirrorDefinition& mirror);

// The configuration entries of those in `added` that are not known. An open recovery remains the newest, and so stays open.
TextMap entries_to_add(const Recoveries& known, const Recoveries& added);

}  // namespace weir::mirror
