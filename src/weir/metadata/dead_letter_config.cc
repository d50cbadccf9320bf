#include "weir/metadata/dead_letter_config.h"

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/metadata/controller/topic_names.h"
#include "weir/metadata/metadata_version.h"

namespace weir::metadata {
namespace {

Result<void> check_dead_letter_name(const ConfigContext& context, std::string_view name) {
  constexpr std::string_view kPrefixOption = "errors.deadletterqueue.topic.name.prefix";
  WEIR_CHECK(check_topic_name(name));
  if (name.starts_with("__"))
    return fail(ErrorCode::kInvalidTopicException, fmt::format("topic name \"{}\" must not start with \"__\"", name));
  const std::string prefix(trim(effective_broker_value(context, kPrefixOption).value_or("")));
  if (name.starts_with(prefix)) return {};
  return fail(ErrorCode::kInvalidTopicException,
              fmt::format("topic name \"{}\" must start with \"{}\"; choose another name, or change {} for all brokers", name,
                          prefix, kPrefixOption));
}

}  // namespace

DeadLetterConfig dead_letter_config(const MetadataImage& image, std::string_view group) {
  const ConfigMap& options = image.config({ConfigResourceType::kGroup, std::string(group)});
  const auto text = [&](std::string_view name) {
    const std::string* const value = options.find(name);
    return value == nullptr ? std::string_view() : trim(*value);
  };
  return {std::string(text(kDeadLetterTopicOption)),
          equals_ignore_case(text("errors.deadletterqueue.copy.record.enable"), "true")};
}

Result<void> check_dead_letter_feature(const MetadataImage& image) {
  if (image.feature_level("share.version") >= 2) return {};
  return fail(ErrorCode::kUnsupportedVersion, fmt::format("dead-letter topics require share.version 2; run {}", kUpgradeCommand));
}

Result<void> check_dead_letter_option(const ConfigContext& context, std::string_view value) {
  if (trim(value).empty()) return {};
  Result<void> checked = check_dead_letter_feature(context.image);
  if (checked) checked = check_dead_letter_name(context, trim(value));
  if (checked) return {};
  return fail(ErrorCode::kInvalidConfig, fmt::format("cannot set {}: {}", kDeadLetterTopicOption, checked.error().message()));
}

Result<const Topic*> find_dead_letter_topic(const ConfigContext& context, std::string_view name) {
  WEIR_CHECK(check_dead_letter_name(context, name));
  const Topic* const topic = context.image.topic(name);
  if (topic == nullptr && effective_broker_number(context, "errors.deadletterqueue.auto.create.topics.enable") == 0) {
    return fail(
        ErrorCode::kUnknownTopicOrPartition,
        fmt::format("the topic does not exist; run weir topic create {} --config {}=true", name, kAcceptsDeadLettersOption));
  }
  if (topic != nullptr && effective_topic_number(context, context.image.topic_config(name), kAcceptsDeadLettersOption) == 0) {
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("the topic does not accept dead letters; run weir config set topic {} {}=true", name,
                            kAcceptsDeadLettersOption));
  }
  return topic;
}

}  // namespace weir::metadata
