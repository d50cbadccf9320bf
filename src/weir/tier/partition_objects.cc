#include "weir/tier/partition_objects.h"

#include <fmt/core.h>

namespace weir::tier {
namespace {

constexpr int kDeletionsPerCall = 64;

bool lists(const Manifest& manifest, const RemoteSegment& segment) {
  const size_t index = manifest.index_of(segment.base);
  return index < manifest.segments.size() && manifest.segments[index].random == segment.random;
}

}  // namespace

template <typename T>
Task<Result<T>> PartitionObjects::limited(Task<Result<T>> request) {
  WEIR_CO_CHECK(co_await bucket_.small_request_permits.acquire(bucket_.env.executor));
  const runtime::HeldPermit permit(bucket_.small_request_permits);
  co_return co_await std::move(request);
}

Result<void> PartitionObjects::check_access() const {
  if (access_ != bucket_.access) return fail(ErrorCode::kCancelled);
  return {};
}

Task<Result<std::optional<Manifest>>> PartitionObjects::load() {
  end_claim();
  version_.clear();
  Result<s3::VersionedObject> stored = co_await limited(bucket_.store->get_versioned(manifest_key()));
  if (!stored && stored.error().code() == ErrorCode::kNotFound) co_return std::nullopt;
  if (!stored) co_return fail(stored.error());
  Result<Manifest> manifest = Manifest::decode(stored->content);
  if (!manifest && manifest.error().code() == ErrorCode::kMalformedFile)
    co_return fail(ErrorCode::kMalformedFile,
                   fmt::format("{}: {}; run weir tier repair", manifest_key(), manifest.error().message()));
  if (!manifest) co_return fail(manifest.error().within(manifest_key()));
  version_ = std::move(stored->version);
  co_return std::move(*manifest);
}

Task<Result<SegmentFooter>> PartitionObjects::load_footer(RemoteSegment segment) {
  const std::string key = directory_ + segment.name();
  WEIR_CO_TRY(const SharedBytes content, co_await limited(bucket_.store->read(key, segment.bytes, segment.footer_bytes)));
  Result<SegmentFooter> footer = SegmentFooter::decode(segment, content);
  if (!footer) co_return fail(footer.error().within(key));
  co_return footer;
}

Task<Result<std::vector<RemoteSegment>>> PartitionObjects::stored_segments() {
  WEIR_CO_TRY(const std::vector<std::string> names, co_await limited(bucket_.store->list(directory_, "")));
  std::vector<RemoteSegment> segments;
  for (const std::string& name : names) {
    if (const std::optional<RemoteSegment> segment = RemoteSegment::parse_name(name)) segments.push_back(*segment);
  }
  co_return segments;
}

Task<Result<void>> PartitionObjects::claim(Manifest manifest, LeaderEpoch epoch) {
  WEIR_ASSERT(manifest_ == nullptr);
  if (manifest.leader_epoch > epoch && bucket_.access != BucketAccess::kRead) {
    co_return fail(ErrorCode::kFencedLeaderEpoch, fmt::format("the manifest has leader epoch {}, but this broker leads in epoch "
                                                              "{}; a new leader or a restored cluster has taken over",
                                                              manifest.leader_epoch.value(), epoch.value()));
  }
  access_ = bucket_.access;
  if (bucket_.is_read_only()) garbage_.clear();
  manifest.leader_epoch = epoch;
  ++manifest.term;
  co_return co_await commit(std::move(manifest));
}

Task<Result<void>> PartitionObjects::confirm() {
  WEIR_ASSERT(manifest_ != nullptr);
  WEIR_CO_CHECK(check_access());
  if (bucket_.is_read_only()) co_return Result<void>();
  const Result<s3::VersionedObject> stored = co_await limited(bucket_.store->get_versioned(manifest_key()));
  if (stored && stored->version == version_) co_return Result<void>();
  end_claim();
  co_return fail(stored ? Error(ErrorCode::kAlreadyExists, "another writer has changed the manifest") : stored.error());
}

Task<Result<void>> PartitionObjects::upload(const RemoteSegment& segment, s3::ObjectSource& source) {
  WEIR_CO_CHECK(check_access());
  WEIR_ASSERT(!bucket_.is_read_only() && segment.term == manifest_->term, segment.term);
  const Result<void> uploaded = co_await bucket_.store->upload(directory_ + segment.name(), source);
  if (!uploaded) end_claim();
  co_return uploaded;
}

Task<Result<void>> PartitionObjects::commit(Manifest manifest) {
  WEIR_CO_CHECK(check_access());
  const std::shared_ptr<const Manifest> before = std::exchange(manifest_, nullptr);
  // A change derives from the last manifest of this claim, so the objects that it drops are of this term or an earlier one.
  WEIR_ASSERT(before == nullptr || (manifest.term == before->term && manifest.serial == before->serial), manifest.term,
              manifest.serial);
  WEIR_ASSERT(manifest.begins_at_start(), manifest.start);
  ++manifest.serial;
  if (!bucket_.is_read_only()) {
    WEIR_CO_TRY(version_, co_await limited(bucket_.store->replace(manifest_key(), manifest.encode(), version_)));
    for (size_t i = 0; before != nullptr && i < before->segments.size() && !lists(manifest, before->segments[i]); ++i)
      garbage_.push_back(before->segments[i].name());
  }
  manifest_ = std::make_shared<const Manifest>(std::move(manifest));
  co_return Result<void>();
}

Task<Result<void>> PartitionObjects::find_orphans() {
  WEIR_ASSERT(manifest_ != nullptr);
  WEIR_CO_CHECK(check_access());
  if (bucket_.is_read_only()) co_return Result<void>();
  WEIR_CO_TRY(garbage_, co_await limited(bucket_.store->list(directory_, "")));
  std::erase_if(garbage_, [&](const std::string& name) {
    // A temporary file of a directory store. If another broker is still writing it, that write fails and is repeated.
    if (name.starts_with(kManifestName) && name.ends_with(".tmp")) return false;
    const std::optional<RemoteSegment> segment = RemoteSegment::parse_name(name);
    return !segment || segment->term > manifest_->term || lists(*manifest_, *segment);
  });
  co_return Result<void>();
}

Task<Result<void>> PartitionObjects::delete_some_garbage() {
  WEIR_ASSERT(manifest_ != nullptr && (access_ == BucketAccess::kWrite || !has_garbage()));
  for (int i = 0; i < kDeletionsPerCall && has_garbage(); ++i) {
    WEIR_CO_CHECK(check_access());
    const Result<void> removed = co_await limited(bucket_.store->remove(directory_ + garbage_.back()));
    bucket_.deletions.count(removed.has_value());
    WEIR_CO_CHECK(removed);
    garbage_.pop_back();
  }
  co_return Result<void>();
}

}  // namespace weir::tier
