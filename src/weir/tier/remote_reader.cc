#include "weir/tier/remote_reader.h"

#include "weir/record/batches.h"
#include "weir/storage/log_reader.h"

namespace weir::tier {
namespace {

constexpr size_t kCursorsMax = 32;
constexpr int64_t kBlocksAheadMin = 2;
constexpr int64_t kBlocksAheadMax = 40;
constexpr Duration kSlowReaderInterval = 100ms;

PartAddress address_of(const RemoteSegment& segment, const Block& block) {
  return is_small(segment) ? PartAddress{segment} : PartAddress{segment, block};
}

Result<storage::ReadResult> batches_from(const SharedBytes& block, Offset from, Offset below, size_t bytes_max,
                                         bool at_least_one_batch) {
  storage::ReadResult read{{}, 0, from};
  size_t position = 0;
  for (record::Batches rest(block);;) {
    WEIR_TRY(const std::optional<record::AnyBatch> batch, rest.next());
    if (!batch || batch->last_offset() >= below) break;
    if (batch->last_offset() < from) {
      position = rest.position();
      continue;
    }
    if (read.bytes + batch->size_bytes() > bytes_max && (read.bytes > 0 || !at_least_one_batch)) break;
    read.bytes += batch->size_bytes();
    read.next_offset = batch->next_offset();
  }
  if (read.bytes > 0) read.slices.push_back(block.slice(position, read.bytes));
  return read;
}

Result<void> search_block(ByteView block, RemoteReader::Search& search, codec::Codecs& codecs) {
  for (record::Batches rest(block); !search.found;) {
    WEIR_TRY(const std::optional<record::AnyBatch> batch, rest.next());
    if (!batch || batch->first_offset() >= search.below) break;
    if (batch->max_timestamp() < search.target || batch->last_offset() < search.cursor.offset) continue;
    WEIR_TRY(search.found, storage::first_record_at(*batch, search.target, search.cursor.offset, search.below, codecs));
  }
  return {};
}

}  // namespace

RemoteReader::Cursor& RemoteReader::cursor_at(Offset offset) {
  const auto found = std::ranges::find(cursors_, offset, &Cursor::offset);
  if (found == cursors_.end())
    cursors_.push_front({offset});
  else
    cursors_.splice(cursors_.begin(), cursors_, found);
  if (cursors_.size() > kCursorsMax) cursors_.pop_back();
  return cursors_.front();
}

void RemoteReader::drop_idle(MonoTime now) {
  cursors_.remove_if([&](const Cursor& cursor) { return now - cursor.used_at > DownloadCache::kIdleTime; });
}

Result<bool> RemoteReader::load_footer(const RemoteSegment& segment, Cursor& cursor) {
  if (cursor.footer != nullptr && cursor.object == segment.random) return true;
  WEIR_TRY(const std::optional<Part> part, cache_.get(directory_, {segment}, observer_));
  if (!part) return false;
  cursor.object = segment.random;
  cursor.footer = part->footer;
  cache_.release({segment});
  return true;
}

Result<std::optional<SharedBytes>> RemoteReader::load_block(const RemoteSegment& segment, const Block& block) {
  WEIR_TRY(const std::optional<Part> part, cache_.get(directory_, address_of(segment, block), observer_));
  if (!part) return std::nullopt;
  return part->batches.slice(is_small(segment) ? static_cast<size_t>(block.position) : 0, static_cast<size_t>(block.bytes));
}

Result<std::optional<storage::ReadResult>> RemoteReader::read_batches(const RemoteSegment& segment, Cursor& cursor, Offset below,
                                                                      size_t bytes_max, bool at_least_one_batch) {
  WEIR_TRY(const bool has_footer, load_footer(segment, cursor));
  if (!has_footer) return std::nullopt;
  const size_t index = cursor.footer->index_of(cursor.offset);
  if (index == cursor.footer->blocks.size()) return storage::ReadResult{{}, 0, std::min(segment.end, below)};  // a gap
  const Block& block = cursor.footer->blocks[index];
  WEIR_TRY(const std::optional<SharedBytes> content, load_block(segment, block));
  if (!content) return std::nullopt;
  WEIR_TRY(storage::ReadResult read, batches_from(*content, cursor.offset, below, bytes_max, at_least_one_batch));
  if (read.next_offset == block.end) cache_.release(address_of(segment, block));
  return read;
}

Result<std::optional<replication::RemoteRead>> RemoteReader::read(const Manifest& manifest, Offset from, Offset below,
                                                                  size_t bytes_max, bool at_least_one_batch, MonoTime now) {
  WEIR_ASSERT(manifest.start <= from && from < manifest.end(), from, manifest.start, manifest.end());
  Cursor& cursor = cursor_at(from);
  const Duration pause = now - std::exchange(cursor.used_at, now);
  WEIR_TRY(std::optional<storage::ReadResult> batches,
           read_batches(manifest.segments.at(manifest.index_of(from)), cursor, below, bytes_max, at_least_one_batch));
  // The distance grows only while a sequential reader has to wait.
  if (std::exchange(cursor.has_advanced, batches.has_value())) {
    if (pause > kSlowReaderInterval)
      cursor.blocks_ahead /= 2;
    else if (!batches)
      cursor.blocks_ahead *= 4;
    cursor.blocks_ahead = std::clamp(cursor.blocks_ahead, kBlocksAheadMin, kBlocksAheadMax);
  }
  if (batches) cursor.offset = batches->next_offset;
  read_ahead(manifest, cursor);
  if (!batches) return std::nullopt;
  replication::RemoteRead result{std::move(*batches), {}};
  for (const storage::AbortedTransaction& one : cursor.footer->aborted) {
    if (one.last_offset >= from && one.first_offset < cursor.offset) result.aborted.push_back(one);
  }
  return result;
}

void RemoteReader::read_ahead(const Manifest& manifest, const Cursor& cursor) {
  // A footer must arrive before its blocks can be requested, so footers are read twice as far ahead.
  int64_t distance = 0;
  for (size_t i = manifest.index_of(cursor.offset); i < manifest.segments.size() && distance < 2 * cursor.blocks_ahead; ++i) {
    const RemoteSegment& segment = manifest.segments[i];
    if (is_small(segment) && distance >= cursor.blocks_ahead) return;
    const std::shared_ptr<const SegmentFooter> footer =
        segment.random == cursor.object ? cursor.footer : cache_.find_footer(segment);
    if (footer == nullptr || is_small(segment)) {
      if (!cache_.read_ahead(directory_, {segment})) return;
      distance += std::max<int64_t>(1, segment.bytes / kBlockBytes);
      continue;
    }
    for (size_t j = footer->index_of(cursor.offset); j < footer->blocks.size() && distance < 2 * cursor.blocks_ahead; ++j) {
      if (distance++ < cursor.blocks_ahead && !cache_.read_ahead(directory_, {segment, footer->blocks[j]})) return;
    }
  }
}

Result<bool> RemoteReader::advance(const Manifest& manifest, Search& search, codec::Codecs& codecs) {
  Cursor& cursor = search.cursor;
  for (const RemoteSegment& segment : std::span(manifest.segments).subspan(manifest.index_of(cursor.offset))) {
    if (segment.base >= search.below) break;
    if (segment.largest_timestamp < search.target) continue;
    WEIR_TRY(const bool has_footer, load_footer(segment, cursor));
    if (!has_footer) return false;
    for (const Block& block : std::span(cursor.footer->blocks).subspan(cursor.footer->index_of(cursor.offset))) {
      if (block.largest_timestamp < search.target) continue;
      WEIR_TRY(const std::optional<SharedBytes> content, load_block(segment, block));
      if (!content) return false;
      cache_.release(address_of(segment, block));
      WEIR_CHECK(search_block(*content, search, codecs));
      if (search.found || block.end >= search.below) return true;
      cursor.offset = block.end;
    }
    cursor.offset = segment.end;
  }
  return true;
}

}  // namespace weir::tier
