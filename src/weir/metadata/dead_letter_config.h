// Reads and validates the options of the dead-letter topics of share groups (KIP-1191). No I/O.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/error.h"
#include "weir/metadata/topic_config.h"

namespace weir::metadata {

inline constexpr std::string_view kDeadLetterTopicOption = "errors.deadletterqueue.topic.name";
inline constexpr std::string_view kAcceptsDeadLettersOption = "errors.deadletterqueue.group.enable";

struct DeadLetterConfig {
  std::string topic;  // empty if the group has none
  bool copies_records = false;
};
DeadLetterConfig dead_letter_config(const MetadataImage& image, std::string_view group);

// Errors: kUnsupportedVersion (share.version is below 2).
Result<void> check_dead_letter_feature(const MetadataImage& image);
// Validates a new value of kDeadLetterTopicOption. The topic need not exist yet. Errors: kInvalidConfig.
Result<void> check_dead_letter_option(const ConfigContext& context, std::string_view value);
// Returns the topic, or null if it is to be created. Errors: kInvalidTopicException (the name is not allowed),
// kUnknownTopicOrPartition, kInvalidConfig (the topic does not accept dead letters).
Result<const Topic*> find_dead_letter_topic(const ConfigContext& context, std::string_view name);

}  // namespace weir::metadata
