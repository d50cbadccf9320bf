// Reads settings that can be overridden per group (kafka-configs --entity-type groups).
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "weir/metadata/config_table.h"
#include "weir/metadata/topic_config.h"

namespace weir::coordinator::group {

struct GroupOption {
  std::string_view group_key;
  std::string_view broker_key;  // the broker setting, used if the group has no override
  std::string_view min;
  std::string_view max;
};

class GroupValues {
 public:
  // `context` must outlive this object.
  GroupValues(const metadata::ConfigContext& context, std::string_view group)
      : context_(context), overrides_(context.image.config({metadata::ConfigResourceType::kGroup, std::string(group)})) {}

  // Returns the effective value. An override is clamped to the broker's limits, which may have changed since the override was
  // set.
  int64_t number(const GroupOption& option) const {
    if (overrides_.find(option.group_key) == nullptr) return broker(option.broker_key);
    return std::clamp(override_or_default(option.group_key, option.broker_key), broker(option.min), broker(option.max));
  }
  int64_t override_or_default(std::string_view group_key, std::string_view broker_key) const {
    const std::string* const text = overrides_.find(group_key);
    if (text == nullptr) return broker(broker_key);
    const Result<metadata::ConfigValue> value = metadata::parse_value(option_of(group_key), *text);
    return value ? std::get<int64_t>(*value) : broker(broker_key);
  }
  std::string text(std::string_view name) const {
    const std::string* const text = overrides_.find(name);
    return text != nullptr ? *text : std::string(option_of(name).default_value.value_or(""));
  }
  int64_t broker(std::string_view name) const { return metadata::effective_broker_number(context_, name); }

 private:
  static const metadata::ConfigOption& option_of(std::string_view name) {
    const metadata::ConfigOption* const option = metadata::find_option(metadata::ConfigScope::kGroup, name);
    WEIR_ASSERT(option != nullptr, name);
    return *option;
  }

  const metadata::ConfigContext& context_;
  const metadata::ConfigMap& overrides_;
};

}  // namespace weir::coordinator::group
