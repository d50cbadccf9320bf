// Reads settings that can be overridden per group (kafka-configs --entity-type groups).
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "weir/metadata/config_table.h"
#include "weir/metadata/topic_config.h"

namespace weir::coordinator::group {

struct GroupOption {
  std::string_view own;
  std::string_view all;  // the broker setting, used if the group has no override
  std::string_view min;
  std::string_view max;
};

class GroupValues {
 public:
  // `context` must outlive this object.
  GroupValues(const metadata::ConfigContext& context, std::string_view group)
      : context_(context), set_(context.image.config({metadata::ConfigResourceType::kGroup, std::string(group)})) {}

  // Clamps an override to the broker's minimum and maximum, which may have changed since it was set.
  int64_t number(const GroupOption& option) const {
    if (set_.find(option.own) == nullptr) return broker(option.all);
    return std::clamp(own_or_broker(option.own, option.all), broker(option.min), broker(option.max));
  }
  int64_t own_or_broker(std::string_view own, std::string_view all) const {
    const std::string* const text = set_.find(own);
    if (text == nullptr) return broker(all);
    const Result<metadata::ConfigValue> value = metadata::parse_value(row(own), *text);
    return value ? std::get<int64_t>(*value) : broker(all);
  }
  std::string text(std::string_view name) const {
    const std::string* const text = set_.find(name);
    return text != nullptr ? *text : std::string(row(name).default_value.value_or(""));
  }
  int64_t broker(std::string_view name) const { return metadata::effective_broker_number(context_, name); }

 private:
  static const metadata::ConfigOption& row(std::string_view name) {
    const metadata::ConfigOption* const option = metadata::find_option(metadata::ConfigScope::kGroup, name);
    WEIR_ASSERT(option != nullptr, name);
    return *option;
  }

  const metadata::ConfigContext& context_;
  const metadata::ConfigMap& set_;
};

}  // namespace weir::coordinator::group
