#include "weir/tier/bucket_check.h"

#include <fmt/core.h>

namespace weir::tier {

BucketCheck::BucketCheck(Bucket& bucket, metadata::MetadataService& metadata, const std::string& cluster_id, BrokerId self)
    : bucket_(bucket),
      metadata_(metadata),
      directory_(cluster_id + "/brokers/"),
      name_(std::to_string(self.value())),
      usable_(fail(ErrorCode::kInvalidConfig, fmt::format("weir.tier.url is not set on broker {}", name_))) {
  if (bucket.store == nullptr) checked_.set();
}

Task<Result<void>> BucketCheck::introduce() {
  if (bucket_.is_read_only) co_return Result<void>();
  WEIR_CO_CHECK(co_await bucket_.store->probe(directory_ + name_ + ".probe"));
  co_return co_await bucket_.store->put(directory_ + name_, "This broker uses this object store.\n");
}

Task<void> BucketCheck::update() {
  if (!usable_) {
    Result<void> result = co_await introduce();
    const bool is_new = !result && (!checked_.is_set() || result.error() != usable_.error());
    if (is_new && result.error().code() != ErrorCode::kCancelled)
      bucket_.env.log.error("cannot use weir.tier.url: {}", result.error().describe());
    usable_ = std::move(result);
  }
  if (usable_ && !shared()) {
    const Result<std::vector<std::string>> names = co_await bucket_.store->list(directory_, "");
    if (names) names_ = {names->begin(), names->end()};
  }
  checked_.set();
}

Task<Result<void>> BucketCheck::usable(runtime::StopToken stop) {
  WEIR_CO_CHECK(co_await checked_.wait(bucket_.env.executor, Deadline::never(), stop));
  co_return usable_;
}

Result<void> BucketCheck::shared() const {
  const metadata::ImageRef image = metadata_.image();
  for (const auto& [id, broker] : image->brokers) {
    if (bucket_.is_read_only || names_.contains(std::to_string(id.value()))) continue;
    // An outage here or on that broker looks the same as another location.
    return fail(ErrorCode::kInvalidConfig, fmt::format("local segments are kept until broker {} is known to use {}; the store "
                                                       "must be available, and all brokers must share that location",
                                                       id.value(), bucket_.store->location()));
  }
  return {};
}

}  // namespace weir::tier
