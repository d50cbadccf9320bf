#include "weir/streams/state/initialize_log.h"

#include <memory>
#include <utility>

#include <fmt/core.h>

#include "weir/streams/state/frame_reader.h"
#include "weir/streams/state/log_initializer.h"
#include "weir/streams/state/recover.h"

namespace weir::streams {

namespace {

Task<Result<void>> add_renamed_frame(LogInitializer* to, SharedBytes body, const LogRenames* renames) {
  if (parse_catalog_epoch(body)) {
    WEIR_CO_TRY(const Bytes frame, renamed_catalog_frame(body, *renames));
    body = SharedBytes::copy_of(ByteView(frame).subspan(kFrameHeaderBytes));
  }
  co_return co_await to->add(std::move(body));
}

Task<Result<void>> copy_directory_frames(runtime::Environment* env, LogInitializer* to, const LogOrigin* origin) {
  WEIR_CO_CHECK(co_await env->disk.create_directories(origin->dir));
  WEIR_CO_TRY(const Recovered valid, co_await validate_epoch_files(*env, origin->dir));
  // Every file but the last has all images, so at most two are needed.
  const size_t needed = valid.images == kRanges ? 1 : 2;
  for (size_t i = valid.files.size() > needed ? valid.files.size() - needed : 0; i < valid.files.size(); ++i) {
    const std::string path = origin->dir + "/" + epoch_file_name(valid.files[i]);
    WEIR_CO_TRY(const std::unique_ptr<runtime::File> file, co_await env->disk.open(path, runtime::OpenMode::kRead));
    WEIR_CO_TRY(const uint64_t file_bytes, file->size());
    const uint64_t end = i + 1 == valid.files.size() ? valid.size_bytes : file_bytes;
    for (FrameReader frames(*file); frames.position() < end;) {
      WEIR_CO_TRY(const std::optional<ByteView> body, co_await frames.next());
      if (!body) co_return fail(ErrorCode::kMalformedFile, fmt::format("{} changed while it was copied", path));
      WEIR_CO_CHECK(co_await add_renamed_frame(to, SharedBytes::copy_of(*body), &origin->renames));
    }
  }
  co_return Result<void>();
}

// Only a writer that has read the whole log can fence its owner, so the frames are copied first.
Task<Result<void>> copy_topic_frames(chain::TopicLog* from, LogInitializer* to, const LogOrigin* origin,
                                     client::Patience patience) {
  const std::string missing = fmt::format("topic \"{}\" has no complete state to copy", origin->topic->name);
  for (bool is_released = false; !is_released;) {
    WEIR_CO_TRY(const Offset end, co_await from->end_offset(patience));
    for (;;) {
      WEIR_CO_TRY(const std::optional<chain::Frame> frame, co_await from->read_until(end, patience));
      if (!frame) break;
      if (frame->kind == chain::FrameKind::kReset) co_return fail(ErrorCode::kUnknownTopicId, missing);
      is_released = frame->kind == chain::FrameKind::kRelease;
      if (frame->kind == chain::FrameKind::kData) WEIR_CO_CHECK(co_await add_renamed_frame(to, frame->body, &origin->renames));
    }
    if (!from->base()) co_return fail(ErrorCode::kUnknownTopicId, missing);
    if (is_released) break;
    std::vector<chain::NewFrame> frames = {{.kind = chain::FrameKind::kRelease}};
    const Result<void> counted = co_await from->append(std::move(frames), patience);
    if (!counted && counted.error().code() != ErrorCode::kProducerFenced) co_return counted;
    is_released = counted.has_value();
  }
  co_return Result<void>();
}

Task<Result<chain::LogTopic>> initialize_from_origin(client::Cluster* cluster, LogInitializer* to, const LogOrigin* origin,
                                                     client::Patience patience) {
  WEIR_CO_TRY(const std::optional<chain::LogTopic> found, co_await to->find());
  if (found) co_return *found;
  if (origin->topic) {
    chain::TopicLog from(*cluster, *origin->topic);
    const Result<void> copied = co_await copy_topic_frames(&from, to, origin, patience);
    co_await from.close();
    if (!copied) co_return fail(copied.error());
  } else if (!origin->dir.empty()) {
    WEIR_CO_CHECK(co_await copy_directory_frames(&cluster->environment(), to, origin));
  }
  co_return co_await to->finish();
}

}  // namespace

Task<Result<chain::LogTopic>> initialize_log(client::Cluster* cluster, chain::LogTopic to, LogOrigin origin,
                                             client::Patience patience) {
  LogInitializer initializer(*cluster, std::move(to), patience);
  Result<chain::LogTopic> initialized = co_await initialize_from_origin(cluster, &initializer, &origin, patience);
  if (!initialized && initialized.error().code() == ErrorCode::kProducerFenced) {
    const Result<std::optional<chain::LogTopic>> found = co_await initializer.find();
    if (found && *found) initialized = **found;
  }
  co_await initializer.close();
  co_return initialized;
}

Task<Result<std::optional<chain::LogTopic>>> find_initialized_log(client::Cluster* cluster, chain::LogTopic topic,
                                                                  client::Patience patience) {
  LogInitializer initializer(*cluster, std::move(topic), std::move(patience));
  const Result<std::optional<chain::LogTopic>> found = co_await initializer.find();
  co_await initializer.close();
  co_return found;
}

}  // namespace weir::streams
