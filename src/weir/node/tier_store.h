// Opens the object store of tiered storage from the options weir.tier.*.
#pragma once

#include <memory>

#include "weir/metadata/static_config.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"
#include "weir/s3/object_store.h"

namespace weir::node {

// Performs no I/O. Errors: kInvalidConfig.
Result<void> check_tier_options(const metadata::StaticConfig& config);

// Returns null if weir.tier.url is empty. Sends no request. The store refers only to the services of `env`; `stop` cancels its
// requests to S3. Errors: kInvalidConfig.
runtime::Task<Result<std::unique_ptr<s3::ObjectStore>>> open_tier_store(runtime::Environment& env,
                                                                        const metadata::StaticConfig& config,
                                                                        runtime::StopToken stop);

}  // namespace weir::node
