#include "weir/metadata/controller/write_queue.h"

#include <memory>
#include <utility>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/metadata/delta.h"
#include "weir/metadata/records.h"

namespace weir::metadata {
namespace {

constexpr size_t kChangeBytesMax = raft::Quorum::kBatchBytesMax / 2;  // of record values; leaves room for record headers

// Groups `values` into as few batches as possible. An atomic change must fit in one.
Result<std::vector<std::vector<Bytes>>> in_batches(std::vector<Bytes> values, bool atomic) {
  std::vector<std::vector<Bytes>> batches(1);
  size_t bytes = 0;
  for (Bytes& value : values) {
    if (bytes + value.size() > kChangeBytesMax || batches.back().size() == kRecordsPerChangeMax) {
      if (atomic) {
        return fail(ErrorCode::kPolicyViolation,
                    fmt::format("the change exceeds the limit of {} bytes of metadata", kChangeBytesMax));
      }
      batches.emplace_back();
      bytes = 0;
    }
    bytes += value.size();
    batches.back().push_back(std::move(value));
  }
  return batches;
}

}  // namespace

WriteQueue::WriteQueue(runtime::Environment& environment, raft::Quorum& quorum, ImagePublisher& images,
                       const StaticConfig& static_config, BrokerId node)
    : environment_(environment), quorum_(quorum), images_(images), static_config_(static_config), node_(node) {}

void WriteQueue::start() {
  WEIR_ASSERT(pending_ == nullptr && appends_started_ == 0, appends_started_);
  pending_ = std::make_shared<const MetadataImage>(images_.committed());
}

const ImageRef& WriteQueue::pending() const {
  WEIR_ASSERT(pending_ != nullptr);
  return pending_;
}

ConfigContext WriteQueue::configs() const { return {*pending(), static_config_, node_}; }

ControllerContext WriteQueue::context() const {
  return {*pending(), static_config_, node_, environment_.random, quorum_.next_offset(), environment_.clock.wall_ms(), full_};
}

bool WriteQueue::is_registration_committed(BrokerId broker) const {
  const Broker* decided = pending()->broker(broker);
  const Broker* committed = images_.committed().broker(broker);
  return decided != nullptr && committed != nullptr && *decided == *committed;
}

Task<Result<void>> WriteQueue::append(std::vector<MetadataRecord> records, bool atomic) {
  if (failure_) co_return fail(*failure_);
  WEIR_CO_TRY(std::vector<std::vector<Bytes>> batches, apply_and_encode(records, atomic));
  ++appends_started_;
  const Result<Offset> last = co_await quorum_.append_all(std::move(batches));
  if (last) {
    co_await images_.publish_through(*last);
  } else if (!failure_) {
    // The pending image holds records that may never commit, so no further decision can be based on it.
    failure_.emplace(ErrorCode::kNotController, "the metadata log failed: " + last.error().describe());
  }
  WEIR_ASSERT(appends_completed_ < appends_started_, appends_completed_, appends_started_);
  ++appends_completed_;
  completed_.notify_all();
  if (!last) co_return fail(last.error());
  co_return Result<void>();
}

Task<Result<void>> WriteQueue::wait_for_earlier_changes() {
  const uint64_t started = appends_started_;
  while (appends_completed_ < started && !failure_) (void)co_await completed_.wait(environment_.executor);
  if (failure_) co_return fail(*failure_);
  co_return Result<void>();
}

void WriteQueue::close(Error error) {
  if (!failure_) failure_ = std::move(error);
  completed_.notify_all();
}

// On success the records are part of the pending image. On failure it is unchanged.
Result<std::vector<std::vector<Bytes>>> WriteQueue::apply_and_encode(const std::vector<MetadataRecord>& records, bool atomic) {
  WEIR_ASSERT(!failure_ && !records.empty());
  if (atomic && records.size() > kRecordsPerChangeMax) {
    return fail(ErrorCode::kPolicyViolation,
                fmt::format("the change needs {} metadata records, too many for one batch", records.size()));
  }
  MetadataDelta delta(pending());
  for (const MetadataRecord& record : records) WEIR_CHECK(delta.apply(record, quorum_.next_offset()));
  WEIR_TRY(std::vector<Bytes> values, encode_records(records, delta.after().feature_level("metadata.version")));
  WEIR_TRY(auto batches, in_batches(std::move(values), atomic));
  pending_ = delta.finish();
  return batches;
}

}  // namespace weir::metadata
