// Accumulates the records for one request and maintains the image that results from them. Each step sees the effects of earlier
// steps, so a request that changes a partition twice, or a broker and its partitions, behaves like a sequence of requests.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "weir/base/assert.h"
#include "weir/metadata/controller/decision.h"
#include "weir/metadata/delta.h"

namespace weir::metadata {

class Draft {
 public:
  explicit Draft(const ControllerContext& context)
      : context_(context), delta_(std::make_shared<const MetadataImage>(context.image)) {}

  // Returns the image with all added records applied. References into the image are valid until the next add().
  const MetadataImage& image() const { return delta_.after(); }
  ControllerContext context() const {
    return {image(), context_.fixed, context_.node, context_.random, next_offset(), context_.wall_ms, context_.full};
  }
  // Returns the offset that the next record will have.
  Offset next_offset() const { return Offset(context_.next_offset.value() + static_cast<int64_t>(records_.size())); }

  // Adds a record, which must be applicable to image().
  void add(MetadataRecord record) {
    const Result<void> applied = delta_.apply(record, next_offset());
    WEIR_ASSERT(applied.has_value(), applied.error().message());
    records_.push_back(std::move(record));
  }
  size_t size() const { return records_.size(); }
  std::vector<MetadataRecord> take() && { return std::move(records_); }

 private:
  const ControllerContext& context_;
  MetadataDelta delta_;
  std::vector<MetadataRecord> records_;
};

}  // namespace weir::metadata
