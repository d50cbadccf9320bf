#include "weir/engine/job/owner_watch.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "weir/engine/catalog/saved_versions.h"

namespace weir::engine {

bool OwnerWatch::has_acl_change() const {
  return context_.options.authorizer != nullptr && context_.options.authorizer->version() != context_.owner_check.version;
}

Task<void> OwnerWatch::check() {
  constexpr Duration kOwnerCheckInterval = 1s;
  if (context_.options.authorizer == nullptr || (context_.env.executor.now() < next_check_ && !has_acl_change())) co_return;
  const std::optional<uint64_t> version = context_.options.authorizer->version();
  // While the catalog cannot change, neither can the jobs be separated.
  if (deployment_->check_changeable()) {
    Unauthorized unauthorized = co_await privileges_.unauthorized_objects();
    const Result<void> split = co_await deployment_->set_unauthorized(std::move(unauthorized));
    if (!split) context_.env.log.error("cannot separate paused objects from their jobs: {}", split.error().describe());
    next_check_ = context_.env.executor.now() + kOwnerCheckInterval;
  }
  context_.owner_check.version = version;
}

Task<void> OwnerWatch::check_after_acl_change() {
  if (has_acl_change()) co_await check();
}

Task<void> OwnerWatch::check_after_edit(const Objects* objects) {
  const auto has_earlier_readers = [](const ObjectEntry& entry) { return entry.earlier_readers.has_value(); };
  if (waiting_outputs(*objects).empty() && std::ranges::none_of(objects->file.objects, has_earlier_readers)) co_return;
  next_check_ = {};
  co_await check();
}

}  // namespace weir::engine
