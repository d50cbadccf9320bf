// Produces a segment object from the local log, one block at a time. The first pass verifies the batches and builds the footer.
#pragma once

#include "weir/s3/object_store.h"
#include "weir/tier/replica_role.h"
#include "weir/tier/segment_footer.h"

namespace weir::tier {

class SegmentSource final : public s3::ObjectSource {
 public:
  // `segment` ends at the base offset of a local segment, at or below the last stable offset.
  SegmentSource(runtime::Executor& executor, ReplicaRole role, const RemoteSegment& segment)
      : executor_(executor), role_(std::move(role)), segment_(segment), next_(segment.base) {}

  void rewind() override;
  runtime::Task<Result<SharedBytes>> next() override;
  // Has its sizes after a complete pass.
  const RemoteSegment& segment() const { return segment_; }

 private:
  Result<void> add_block(ByteView batches, Offset end);

  runtime::Executor& executor_;
  ReplicaRole role_;
  RemoteSegment segment_;
  Offset next_;
  SegmentFooter footer_;
  SharedBytes encoded_footer_;  // empty until the first pass has ended
  bool has_ended_ = false;
};

}  // namespace weir::tier
