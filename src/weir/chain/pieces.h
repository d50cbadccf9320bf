// Splits frames into links, and joins the links that count into frames. No I/O.
//
// Format: docs/formats/chain.md.
#pragma once

#include <optional>
#include <vector>

#include "weir/chain/link.h"
#include "weir/chain/log_options.h"
#include "weir/chain/topic_log.h"
#include "weir/codec/compression.h"

namespace weir::chain {

inline constexpr uint64_t kFrameBytesMax = uint64_t{16} << 30;

// Compression contexts and a buffer, shared by all logs of a client. Nothing in it is kept across a suspension.
struct PieceCodec {
  codec::Codecs codecs;
  Bytes scratch;
};

// Consecutive links in one record batch. A broker appends a batch atomically, so either all of them count or none.
struct LinkBatch {
  Bytes bytes;
  std::vector<Link> links;
};

class FrameSplitter {
 public:
  // Without frames, it produces one empty link. `first` provides the ID, `after`, base and timestamp of the first link.
  FrameSplitter(std::vector<NewFrame> frames, const Link& first, size_t piece_bytes);

  bool is_done() const { return frame_ == frames_.size(); }
  // Encodes about `piece_bytes` more, and less than twice as many. Errors: kInvalidArgument above kFrameBytesMax.
  Result<LinkBatch> next_batch(PieceCodec& codec);

 private:
  ByteView take(size_t count, Bytes& scratch);
  std::optional<Bytes> compress(ByteView piece, PieceCodec& codec);

  std::vector<NewFrame> frames_;
  Link next_;
  size_t piece_bytes_;
  size_t frame_ = 0;
  size_t part_ = 0;
  uint64_t taken_bytes_ = 0;     // of the current frame
  int uncompressed_pieces_ = 0;  // how many pieces to store as they are, after one that did not compress
};

class FrameAssembler {
 public:
  explicit FrameAssembler(const PlantedBugs& planted) : returns_partial_frame_(planted.returns_partial_frame) {}

  // Adds a link that counts, and returns the frame that it completes. Errors: kCorruptMessage, kUnsupportedVersion.
  Result<std::optional<Frame>> add(const Link& link, ByteView piece, PieceCodec& codec);
  // Discards an unfinished frame.
  void clear() { body_.reset(); }
  // The uncompressed size of all pieces so far.
  uint64_t total_bytes() const { return total_bytes_; }

 private:
  bool returns_partial_frame_;
  std::optional<SharedBytes> body_;
  size_t filled_bytes_ = 0;
  uint64_t total_bytes_ = 0;
};

}  // namespace weir::chain
