// Validates the options of retention holds (docs/retention.md). Pure.
#pragma once

#include "weir/base/error.h"
#include "weir/metadata/topic_config.h"

namespace weir::metadata {

// `values` are to replace the overrides of `resource`, which may be a new topic. Errors: kInvalidConfig.
Result<void> check_hold_configs(const ConfigContext& context, const ConfigResource& resource, const ConfigMap& values);

}  // namespace weir::metadata
