#include "weir/engine/table/live_offsets.h"

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/base/reader.h"
#include "weir/base/writer.h"
#include "weir/streams/decode/format_decoder.h"
#include "weir/streams/source/decoded_chunk.h"
#include "weir/streams/source/topic_bounds.h"

namespace weir::engine {
namespace {

constexpr uint64_t kLiveOffsetsBytesMax = 4 << 20;
constexpr Duration kLiveOffsetsCheckTimeMax = 5s;
constexpr int64_t kLiveOffsetsAgeMaxMs = int64_t{30} * 24 * 3600 * 1000;  // this removes the files of dropped tables

}  // namespace

streams::SkippedOffsets LiveOffsets::superseded() const {
  streams::SkippedOffsets skipped{.topic = topic};
  for (const Partition& partition : partitions) {
    std::vector<streams::SkippedOffsets::Range>& ranges = skipped.partitions.emplace_back();
    int64_t begin = 0;
    for (const int64_t row : partition.rows) {
      if (begin < row) ranges.push_back({begin, row});
      begin = row + 1;
    }
    ranges.push_back({begin, partition.end.next.value()});
  }
  return skipped;
}

std::string live_offsets_path(const EngineContext& context, const streams::SourceDefinition& source) {
  if (context.options.dir.empty() || !source.checkpoint_topic.empty() || streams::may_read_change_events(source)) return {};
  const size_t hash = std::hash<std::string>()(source.topic + "\n" + streams::decoding_text(source));
  return fmt::format("{}/live-offsets/{:016x}", context.options.dir, hash);
}

Task<LiveOffsets> read_live_offsets(EngineContext* context, std::string path, std::string topic, runtime::StopToken stop) {
  if (path.empty()) co_return LiveOffsets();
  const Result<Bytes> bytes = co_await runtime::read_file(context->env.disk, path, kLiveOffsetsBytesMax);
  Reader in(bytes ? ByteView(*bytes) : ByteView());
  if (const uint32_t checksum = in.u32(); in.failed() || checksum != crc32c(in.rest())) co_return LiveOffsets();
  LiveOffsets live{.topic = Uuid::parse(as_text(in.bytes(in.u16()))).value_or(Uuid())};
  streams::LogPositions ends;
  for (int32_t index = 0; in.remaining() > 0 && !in.failed(); ++index) {
    LiveOffsets::Partition& partition = live.partitions.emplace_back();
    ends[PartitionIndex(index)] = partition.end = {Offset(in.i64()), LeaderEpoch(in.i32())};
    if (in.i8() != 0) partition.deleted_at = in.i64();
    for (uint32_t rows = in.u32(); rows > 0 && !in.failed(); --rows) partition.rows.push_back(in.varlong());
  }
  if (in.failed() || live.topic.is_zero()) co_return LiveOffsets();
  const client::Patience patience{Deadline::at(context->env.executor.now() + kLiveOffsetsCheckTimeMax), stop};
  const auto gap = co_await streams::find_input_gap(&context->cluster, std::move(topic), live.topic, std::move(ends), patience);
  co_return gap && !*gap ? std::move(live) : LiveOffsets();
}

Task<Result<void>> write_live_offsets(EngineContext* context, std::string path, const LiveOffsets* live) {
  Writer out;
  out.u32(0);  // the checksum
  const std::string topic = fmt::format("{}", live->topic);
  out.u16(static_cast<uint16_t>(topic.size()));
  out.bytes(as_bytes(topic));
  for (const LiveOffsets::Partition& partition : live->partitions) {
    out.i64(partition.end.next.value());
    out.i32(partition.end.epoch.value());
    out.i8(partition.deleted_at ? 1 : 0);
    if (partition.deleted_at) out.i64(*partition.deleted_at);
    out.u32(static_cast<uint32_t>(partition.rows.size()));
    for (const int64_t row : partition.rows) out.varlong(row);
  }
  out.patch(0, crc32c(out.view().subspan(sizeof(uint32_t))));
  runtime::Disk& disk = context->env.disk;
  const std::string dir = runtime::parent_directory(path);
  WEIR_CO_CHECK(co_await disk.create_directories(dir));
  WEIR_CO_TRY(const std::vector<runtime::DirEntry> files, co_await disk.list(dir));
  for (const runtime::DirEntry& file : files) {
    if (file.modified_ms < context->env.clock.wall_ms() - kLiveOffsetsAgeMaxMs) (void)co_await disk.remove(dir + "/" + file.name);
  }
  co_return co_await runtime::write_file_atomically(disk, std::move(path), std::move(out).take());
}

}  // namespace weir::engine
