#include "weir/streams/state/log_initializer.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/state/epoch_encoder.h"

namespace weir::streams {

namespace {

// The limits of one append.
constexpr size_t kInitialAppendBytes = size_t{4} << 20;
constexpr size_t kInitialAppendFrames = 2048;

SharedBytes copy_frame_body(ByteView frame) { return SharedBytes::copy_of(frame.subspan(kFrameHeaderBytes)); }

SharedBytes copy_record_body(const EncodedEpoch& encoded) {
  SharedBytes body = SharedBytes::allocate(encoded.record.size() - kFrameHeaderBytes);
  std::byte* end = body.mutable_view().data();
  for (const ByteView part : encoded.record_body()) end = std::copy_n(part.data(), part.size(), end);
  return body;
}

}  // namespace

Task<Result<std::optional<chain::LogTopic>>> LogInitializer::find() {
  WEIR_CO_TRY(const Offset end, co_await log_.end_offset(patience_));
  for (;;) {
    WEIR_CO_TRY(const std::optional<chain::Frame> frame, co_await log_.read_until(end, patience_));
    if (!frame) break;
  }
  if (!log_.base()) co_return std::optional<chain::LogTopic>();
  topic_.start = *log_.base();
  co_return std::optional(topic_);
}

Task<Result<void>> LogInitializer::add(SharedBytes body) {
  queued_bytes_ += body.size();
  queued_.push_back(std::move(body));
  if (queued_bytes_ < kInitialAppendBytes && queued_.size() < kInitialAppendFrames) co_return Result<void>();
  co_return co_await append_queued(false);
}

Task<Result<chain::LogTopic>> LogInitializer::initialize_with_tables(LogCatalog catalog, std::vector<Table*> tables,
                                                                     EpochHeader head) {
  WEIR_CO_TRY(const std::optional<chain::LogTopic> found, co_await find());
  if (found) co_return fail(ErrorCode::kProducerFenced, "topic \"" + topic_.name + "\" is initialized already");
  for (CheckpointEncoder encoder(std::move(catalog), std::move(tables), std::move(head)); !encoder.is_done();) {
    if (patience_.stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
    WEIR_CO_TRY(const EncodedEpoch encoded, encoder.next());
    if (!encoded.catalog.empty()) WEIR_CO_CHECK(co_await add(copy_frame_body(encoded.catalog)));
    WEIR_CO_CHECK(co_await add(copy_record_body(encoded)));
  }
  co_return co_await finish();
}

Task<Result<chain::LogTopic>> LogInitializer::finish() {
  if (!has_begun_ && queued_.empty()) queued_.push_back(copy_frame_body(encode(LogCatalog())));
  WEIR_CO_CHECK(co_await append_queued(true));
  topic_.start = *log_.base();
  co_return topic_;
}

Task<Result<void>> LogInitializer::append_queued(bool is_last) {
  WEIR_ASSERT(!log_.base(), topic_.name);
  const std::vector<SharedBytes> bodies = std::exchange(queued_, {});
  queued_bytes_ = 0;
  std::vector<chain::NewFrame> frames;
  if (!has_begun_) frames.push_back({.kind = chain::FrameKind::kReset});
  for (const SharedBytes& body : bodies)
    frames.push_back({.parts = {body.view()}, .begins_cycle = !std::exchange(has_begun_, true)});
  if (is_last) frames.push_back({.kind = chain::FrameKind::kRelease, .completes_cycle = true});
  co_return co_await log_.append(std::move(frames), patience_);
}

}  // namespace weir::streams
