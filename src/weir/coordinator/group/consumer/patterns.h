// Resolves regular expression subscriptions, which KIP-848 moves from the client to the coordinator.
//
// Patterns use RE2 syntax, as in Kafka. Matching takes time linear in the length of the topic name.
#pragma once

#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/coordinator/group/topic_visibility.h"
#include "weir/metadata/image.h"

namespace weir::coordinator::consumer {

// Returns the sorted names of the visible topics that match `pattern` in full. Errors: kInvalidRegularExpression.
Result<std::vector<std::string>> topics_matching(const std::string& pattern, const metadata::MetadataImage& image,
                                                 const group::TopicVisibility* visibility);

}  // namespace weir::coordinator::consumer
