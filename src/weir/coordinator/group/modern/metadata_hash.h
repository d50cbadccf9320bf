// The hash by which a group detects changes to its topics (KIP-1101). It is stored in the group's record and must be the same on
// every broker, including Kafka; otherwise each change of coordinator would cause a rebalance.
#pragma once

#include <vector>

#include "weir/metadata/image.h"

namespace weir::coordinator::modern {

// Returns the hash of `topics`, which must be sorted. Topics that do not exist are skipped; the result is 0 if none exists.
int64_t metadata_hash(const std::vector<std::string_view>& topics, const metadata::MetadataImage& image);

}  // namespace weir::coordinator::modern
