#include "weir/chain/pieces.h"

#include <algorithm>
#include <cstring>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/record/builder.h"

namespace weir::chain {
namespace {

constexpr int kZstdLevel = 1;
constexpr size_t kCompressedBytesMin = 512;
constexpr int kPiecesBetweenTrials = 7;
constexpr size_t kLinkOverheadBytes = 96;  // the header of a link and the fields of its record, rounded up

}  // namespace

FrameSplitter::FrameSplitter(std::vector<NewFrame> frames, const Link& first, size_t piece_bytes)
    : frames_(std::move(frames)), next_(first), piece_bytes_(piece_bytes) {
  WEIR_ASSERT(piece_bytes > 0 && piece_bytes <= LogOptions::kPieceBytesMax);
  if (frames_.empty()) frames_.push_back({.kind = FrameKind{Link::kNoFrame}});
}

// Returns the next `count` bytes of the frame. They are copied only if they span several parts.
ByteView FrameSplitter::take(size_t count, Bytes& scratch) {
  scratch.clear();
  while (scratch.size() < count) {
    ByteView& part = frames_[frame_].parts[part_];
    const ByteView taken = part.first(std::min(part.size(), count - scratch.size()));
    part = part.subspan(taken.size());
    if (part.empty()) ++part_;
    if (taken.size() == count) return taken;
    scratch.insert(scratch.end(), taken.begin(), taken.end());
  }
  return scratch;
}

std::optional<Bytes> FrameSplitter::compress(ByteView piece, PieceCodec& codec) {
  if (piece.size() < kCompressedBytesMin) return std::nullopt;
  if (uncompressed_pieces_ > 0) {
    --uncompressed_pieces_;
    return std::nullopt;
  }
  Result<Bytes> compressed = codec.codecs.compress(codec::Compression::kZstd, kZstdLevel, piece);
  if (compressed && compressed->size() <= piece.size() / 8 * 7) return std::move(*compressed);
  if (piece.size() == piece_bytes_) uncompressed_pieces_ = kPiecesBetweenTrials;
  return std::nullopt;
}

Result<LinkBatch> FrameSplitter::next_batch(PieceCodec& codec) {
  WEIR_ASSERT(!is_done());
  LinkBatch batch;
  record::BatchBuilder builder({});
  for (size_t batch_bytes = 0; batch_bytes < piece_bytes_ && !is_done();) {
    const NewFrame& frame = frames_[frame_];
    if (taken_bytes_ == 0) {
      next_.frame_bytes = 0;
      for (const ByteView part : frame.parts) next_.frame_bytes += part.size();
      if (next_.frame_bytes > kFrameBytesMax) {
        return fail(ErrorCode::kInvalidArgument,
                    fmt::format("a frame of {} bytes exceeds the limit of {} bytes", next_.frame_bytes, kFrameBytesMax));
      }
      if (frame.kind == FrameKind::kReset) next_.base = kNoOffset;
    }
    Link link = next_;
    link.kind = static_cast<uint8_t>(frame.kind);
    if (frame.begins_cycle) link.flags |= Link::kBeginsCycle;
    if (frame.completes_cycle) link.flags |= Link::kCompletesCycle;
    if (taken_bytes_ == 0) link.flags |= Link::kFirstPiece;
    const ByteView piece = take(std::min<uint64_t>(piece_bytes_, link.frame_bytes - taken_bytes_), codec.scratch);
    taken_bytes_ += piece.size();
    if (taken_bytes_ == link.frame_bytes) {
      link.flags |= Link::kLastPiece;
      ++frame_;
      part_ = 0;
      taken_bytes_ = 0;
    }
    const std::optional<Bytes> compressed = compress(piece, codec);
    if (compressed) link.flags |= Link::kCompressed;
    const Bytes key = link.encode();
    builder.add(link.timestamp, ByteView(key), compressed ? ByteView(*compressed) : piece);
    batch.links.push_back(link);
    batch_bytes += piece.size() + kLinkOverheadBytes;
    next_.after = next_.id;
    ++next_.id.low;
  }
  WEIR_TRY(batch.bytes, std::move(builder).build(codec.codecs));
  return batch;
}

Result<std::optional<Frame>> FrameAssembler::add(const Link& link, ByteView piece, PieceCodec& codec) {
  if (link.version != Link::kVersion || link.kind > static_cast<uint8_t>(FrameKind::kReset)) {
    return fail(ErrorCode::kUnsupportedVersion, "the record was written by a newer version of Weir; upgrade this process");
  }
  if (link.has(Link::kCompressed)) {
    WEIR_CHECK(codec.codecs.decompress_into(codec::Compression::kZstd, piece, LogOptions::kPieceBytesMax, codec.scratch));
    piece = codec.scratch;
  }
  if (link.has(Link::kFirstPiece)) {
    body_.reset();
    filled_bytes_ = 0;
    if (link.frame_bytes <= kFrameBytesMax) body_ = SharedBytes::allocate(link.frame_bytes);
  }
  const size_t filled = filled_bytes_ + piece.size();
  const bool is_last = link.has(Link::kLastPiece);
  if (!body_ || filled > body_->size() || is_last != (filled == body_->size())) {
    return fail(ErrorCode::kCorruptMessage, "the piece does not match the size of its frame");
  }
  if (!piece.empty()) std::memcpy(body_->mutable_view().data() + filled_bytes_, piece.data(), piece.size());
  filled_bytes_ = filled;
  total_bytes_ += piece.size();
  if (!is_last && !returns_partial_frame_) return std::nullopt;
  Frame frame{FrameKind{link.kind}, body_->slice(0, filled), link.has(Link::kBeginsCycle), link.timestamp};
  if (is_last) body_.reset();
  if (link.kind == Link::kNoFrame) return std::nullopt;
  return frame;
}

}  // namespace weir::chain
