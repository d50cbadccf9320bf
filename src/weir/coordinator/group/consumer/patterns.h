// Topics by a regular expression over their names (KIP-848: the coordinator resolves it, not the member).
//
// Expressions are RE2's, as Kafka recommends to its clients; the time for a name grows with its length alone.
#pragma once

#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/coordinator/group/topic_visibility.h"
#include "weir/metadata/image.h"

namespace weir::coordinator::consumer {

// The names of topics that match it whole and that `sight` sees, sorted. Errors: kInvalidRegularExpression, with what is wrong.
Result<std::vector<std::string>> topics_matching(const std::string& pattern, const metadata::MetadataImage& image,
                                                 const group::TopicVisibility* visibility);

}  // namespace weir::coordinator::consumer
