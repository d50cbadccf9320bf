// Reads and changes the objects of one partition. Calls must not overlap.
//
// Owner: TieredPartition.
//
// Invariants:
// - Every write of the manifest is conditional. After any failed write, the caller must load() and claim() again.
// - An object is deleted only if a manifest of its term, or of a later one, was written without it. No writer can add it after
//   that.
// - Nothing is written to a read-only bucket. Changes then apply only to manifest().
// - A claim is valid only with the access that the bucket had when it was made. Otherwise changes fail with kCancelled.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/tier/bucket.h"
#include "weir/tier/segment_footer.h"

namespace weir::tier {

class PartitionObjects {
 public:
  PartitionObjects(Bucket& bucket, std::string directory) : bucket_(bucket), directory_(std::move(directory)) {}

  // Returns nullopt if there is no manifest. Ends the claim.
  Task<Result<std::optional<Manifest>>> load();
  Task<Result<SegmentFooter>> load_footer(RemoteSegment segment);
  // The fields in the names of the segment objects.
  Task<Result<std::vector<RemoteSegment>>> stored_segments();

  // Writes `manifest`, which derives from the last load(), with the next term. Errors: kFencedLeaderEpoch.
  Task<Result<void>> claim(Manifest manifest, LeaderEpoch epoch);
  void end_claim() { manifest_.reset(); }
  bool has_claim() const { return manifest_ != nullptr && check_access(); }
  // Null without a claim, which the following functions require.
  const std::shared_ptr<const Manifest>& manifest() const { return manifest_; }
  // Fails if the stored manifest is another one.
  Task<Result<void>> confirm();
  // Stores the object of `segment`, which the next commit() must add.
  Task<Result<void>> upload(const RemoteSegment& segment, s3::ObjectSource& source);
  // The objects that `manifest` no longer lists become garbage.
  Task<Result<void>> commit(Manifest manifest);
  // Adds the objects of failed uploads and interrupted deletions to the garbage.
  Task<Result<void>> find_orphans();

  bool has_garbage() const { return !garbage_.empty(); }
  Task<Result<void>> delete_some_garbage();

 private:
  std::string manifest_key() const { return directory_ + std::string(kManifestName); }
  Result<void> check_access() const;
  template <typename T>
  Task<Result<T>> limited(Task<Result<T>> request);

  Bucket& bucket_;
  const std::string directory_;
  std::string version_;  // of the stored manifest; empty if there is none
  std::shared_ptr<const Manifest> manifest_;
  BucketAccess access_ = BucketAccess::kWrite;  // of the claim
  std::vector<std::string> garbage_;
};

}  // namespace weir::tier
