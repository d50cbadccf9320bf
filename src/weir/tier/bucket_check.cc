#include "weir/tier/bucket_check.h"

#include <fmt/core.h>

#include "weir/base/field_text.h"
#include "weir/base/text.h"
#include "weir/metadata/recoveries.h"
#include "weir/tier/cluster/generation.h"

namespace weir::tier {

// NOLINTNEXTLINE(misc-use-internal-linkage): FieldWriter and FieldReader find it by argument-dependent lookup
void visit_fields(auto& field, BrokerMarker& marker) {
  field("open", marker.is_open);
  field("incarnation", marker.incarnation);
  field("generation", marker.generation);
  field("interval", marker.interval_ms);
  field("serial", marker.serial);
}

namespace {

constexpr int64_t kMarkerIntervalMinMs = 100;
constexpr int64_t kMarkerIntervalMaxMs = 5000;
constexpr Duration kMarkerWriteTime = 500ms;
constexpr Duration kMarkerPollMax = 1s;
// The last write of a killed process can still arrive.
constexpr int kChangesOfRunningBroker = 2;

std::chrono::milliseconds marker_interval(int64_t wanted_ms) {
  return std::chrono::milliseconds(std::clamp(wanted_ms, kMarkerIntervalMinMs, kMarkerIntervalMaxMs));
}

}  // namespace

BucketCheck::BucketCheck(Bucket& bucket, metadata::MetadataService& metadata, const std::string& cluster_id, BrokerId self,
                         std::function<bool()> has_declared_snapshot)
    : bucket_(bucket),
      metadata_(metadata),
      has_declared_snapshot_(std::move(has_declared_snapshot)),
      directory_(cluster_id + "/brokers/"),
      self_(self),
      name_(std::to_string(self.value())),
      usable_(fail(ErrorCode::kInvalidConfig, fmt::format("weir.tier.url is not set on broker {}", name_))) {
  if (bucket.store == nullptr) checked_.set();
}

void BucketCheck::start(Duration task_interval) {
  const metadata::ImageRef image = metadata_.image();
  if (const metadata::Broker* const broker = image->broker(self_)) own_.incarnation = broker->incarnation_id;
  own_.generation = generation_of(image->offset);
  own_.interval_ms = marker_interval(task_interval / 1ms).count();
  if (bucket_.access == BucketAccess::kRead) return;
  bucket_.access = refresh_snapshot() ? BucketAccess::kHeld : BucketAccess::kPending;
  if (bucket_.is_borrowed()) bucket_.env.log.info("tiered storage is read-only until weir recovery finish");
}

bool BucketCheck::refresh_snapshot() {
  Recoveries known = metadata::all_recoveries(*metadata_.image());
  bucket_.is_snapshot_unrecorded = has_declared_snapshot_();
  bucket_.snapshot.reset();
  if (!known.empty() && known.back().kind == RecoveryKind::kSnapshot) bucket_.snapshot = std::move(known.back());
  return bucket_.is_snapshot_unrecorded || (bucket_.snapshot && bucket_.snapshot->is_open);
}

Task<Result<void>> BucketCheck::write_marker(bool is_open) {
  own_.is_open = is_open;
  ++own_.serial;
  WEIR_CO_TRY(version_, co_await bucket_.store->replace(directory_ + name_, to_field_text(own_), version_));
  co_return Result<void>();
}

bool BucketCheck::is_abandoned(BrokerId broker, const std::string& content, MonoTime requested_at) {
  const auto marker = from_field_text<BrokerMarker>(content);
  const metadata::ImageRef image = metadata_.image();
  const metadata::Broker* const registered = image->broker(broker);
  // A restore has fenced the earlier generations.
  if (marker.generation < own_.generation || (registered != nullptr && registered->incarnation_id == marker.incarnation))
    return true;
  if (!marker.is_open && !watched_.contains(broker)) return true;
  if (marker.generation > own_.generation) {
    bucket_.conflict = superseded_by_restore();
    is_displaced_ = true;
    return false;
  }
  const MonoTime now = bucket_.env.executor.now();
  const auto [found, is_new] = watched_.try_emplace(broker, WatchedMarker{content, now});
  WatchedMarker& watched = found->second;
  if (is_new)
    bucket_.env.log.info("broker {} has not closed tiered storage; uploads wait until it is known to have stopped", broker);
  if (watched.content != content) watched = {content, now, watched.changes + 1};
  if (requested_at - watched.changed_at >= 2 * marker_interval(marker.interval_ms) + kMarkerWriteTime) return true;
  if (watched.changes < kChangesOfRunningBroker || is_displaced_) return false;
  bucket_.conflict = Error(ErrorCode::kDuplicateBrokerRegistration,
                           fmt::format("broker {} of another copy of this cluster is using {}, so it is read-only here; if that "
                                       "copy is gone for good, restart broker {}",
                                       broker, bucket_.store->location(), self_));
  // The registration of another broker may only be missing from the image.
  is_displaced_ = broker == self_;
  return false;
}

Task<Result<bool>> BucketCheck::watch_markers() {
  WEIR_CO_TRY(const std::vector<std::string> names, co_await bucket_.store->list(directory_, ""));
  std::string own_version;
  bool is_free = true;
  for (const std::string& name : names) {
    const std::optional<int32_t> id = parse_integer<int32_t>(name);
    if (!id) continue;
    const MonoTime requested_at = bucket_.env.executor.now();
    WEIR_CO_TRY(const s3::VersionedObject stored, co_await bucket_.store->get_versioned(directory_ + name));
    if (name == name_) own_version = stored.version;
    if (is_abandoned(BrokerId(*id), stored.content, requested_at)) continue;
    is_free = false;
    bucket_.access = BucketAccess::kPending;
  }
  if (is_free) version_ = std::move(own_version);
  co_return is_free;
}

Task<Result<void>> BucketCheck::refresh_access() {
  if (bucket_.access == BucketAccess::kRead || is_displaced_) co_return Result<void>();
  if (refresh_snapshot()) {
    bucket_.access = BucketAccess::kHeld;
    co_return Result<void>();
  }
  if (bucket_.access == BucketAccess::kWrite && usable_) {
    const Result<void> written = co_await write_marker(true);
    // The partitions report an outage.
    if (written || written.error().code() != ErrorCode::kAlreadyExists) co_return Result<void>();
  }
  WEIR_CO_TRY(const bool is_free, co_await watch_markers());
  if (!is_free) co_return Result<void>();
  bucket_.conflict.reset();
  if (bucket_.is_read_only()) WEIR_CO_CHECK(co_await bucket_.store->probe(directory_ + name_ + ".probe"));
  WEIR_CO_CHECK(co_await write_marker(true));
  watched_.clear();
  bucket_.access = BucketAccess::kWrite;
  co_return Result<void>();
}

Task<Duration> BucketCheck::update() {
  const bool had_conflict = bucket_.conflict.has_value();
  Result<void> result = co_await refresh_access();
  if (bucket_.conflict && !had_conflict) bucket_.env.log.error("{}", bucket_.conflict->message());
  const bool is_new = !result && (!checked_.is_set() || usable_ || result.error() != usable_.error());
  if (is_new && result.error().code() != ErrorCode::kCancelled)
    bucket_.env.log.error("cannot use weir.tier.url: {}", result.error().describe());
  usable_ = std::move(result);
  if (usable_ && !shared()) {
    const Result<std::vector<std::string>> names = co_await bucket_.store->list(directory_, "");
    if (names) names_ = {names->begin(), names->end()};
  }
  checked_.set();
  const Duration interval = marker_interval(own_.interval_ms);
  co_return usable_&& bucket_.access == BucketAccess::kPending ? std::min(interval, kMarkerPollMax) : interval;
}

Task<void> BucketCheck::close() {
  if (bucket_.is_read_only()) co_return;
  bucket_.access = BucketAccess::kPending;
  (void)co_await write_marker(false);
}

Result<bool> BucketCheck::is_writable() const {
  if (bucket_.conflict) return fail(*bucket_.conflict);
  if (checked_.is_set()) WEIR_CHECK(usable_);
  return !bucket_.is_read_only();
}

Task<Result<void>> BucketCheck::usable(runtime::StopToken stop) {
  WEIR_CO_CHECK(co_await checked_.wait(bucket_.env.executor, Deadline::never(), stop));
  co_return usable_;
}

Result<void> BucketCheck::shared() const {
  const metadata::ImageRef image = metadata_.image();
  for (const auto& [id, broker] : image->brokers) {
    if (bucket_.is_read_only() || names_.contains(std::to_string(id.value()))) continue;
    // An outage here or on that broker looks the same as another location.
    return fail(ErrorCode::kInvalidConfig, fmt::format("local segments are kept until broker {} is known to use {}; the store "
                                                       "must be available, and all brokers must share that location",
                                                       id.value(), bucket_.store->location()));
  }
  return {};
}

}  // namespace weir::tier
