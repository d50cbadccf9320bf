#include "weir/codec/frame.h"

#include <bit>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/base/endian.h"
#include "weir/codec/lz4.h"
#include "weir/codec/snappy.h"
#include "weir/codec/zstd.h"

namespace weir::codec {
namespace {

constexpr size_t kFrameMagicBytes = 4;
constexpr std::byte kLz4Magic[] = {std::byte{0x04}, std::byte{0x22}, std::byte{0x4d}, std::byte{0x18}};

std::unexpected<Error> unreadable(std::string_view codec, std::string_view what) {
  return fail(ErrorCode::kCorruptMessage, fmt::format("invalid or unsupported {} data: {}", codec, what));
}

bool begins_with(ByteView input, ByteView magic) {
  return input.size() >= magic.size() && equal(input.first(magic.size()), magic);
}

Result<void> check_gzip(ByteView input) {
  constexpr std::byte kMagic[] = {std::byte{0x1f}, std::byte{0x8b}, std::byte{8}};
  constexpr size_t kLeastBytes = 18;  // header and trailer
  if (input.size() < kLeastBytes || !begins_with(input, kMagic)) return unreadable("gzip", "missing gzip header");
  return {};
}

struct Lz4Head {
  size_t bytes = 0;
  bool has_block_checksums = false;
};

// LZ4 frame format 1.6.4: magic number, FLG, BD, optional content size, header checksum.
Result<Lz4Head> check_lz4_head(ByteView frame) {
  constexpr unsigned kIndependentBlocks = 0x20;
  constexpr unsigned kBlockChecksums = 0x10;
  constexpr unsigned kContentSize = 0x08;
  constexpr unsigned kUnknownFlags = 0x03;  // the dictionary flag and a reserved bit
  constexpr unsigned kUnknownSizes = 0x8f;  // all bits of BD except the block size
  constexpr unsigned kBlockSizeMin = 4;     // 64 KiB
  if (!begins_with(frame, kLz4Magic) || frame.size() < kFrameMagicBytes + 3) return unreadable("lz4", "missing frame header");
  const auto flags = static_cast<unsigned>(frame[kFrameMagicBytes]);
  const auto sizes = static_cast<unsigned>(frame[kFrameMagicBytes + 1]);
  if (flags >> 6 != 1) return unreadable("lz4", fmt::format("frame version {}", flags >> 6));
  if ((flags & kIndependentBlocks) == 0) return unreadable("lz4", "linked blocks are not supported; use independent blocks");
  if ((flags & kUnknownFlags) != 0) return unreadable("lz4", "the frame requires a dictionary or sets a reserved bit");
  if ((sizes & kUnknownSizes) != 0 || sizes >> 4 < kBlockSizeMin) return unreadable("lz4", "invalid block size");
  const size_t descriptor = (flags & kContentSize) != 0 ? 10 : 2;
  if (frame.size() <= kFrameMagicBytes + descriptor) return unreadable("lz4", "truncated frame header");
  const auto checksum = static_cast<std::byte>(lz4_header_checksum(frame.subspan(kFrameMagicBytes, descriptor)));
  if (frame[kFrameMagicBytes + descriptor] != checksum) return unreadable("lz4", "header checksum mismatch");
  return Lz4Head{kFrameMagicBytes + descriptor + 1, (flags & kBlockChecksums) != 0};
}

// The Java clients stop after the first frame, so trailing bytes are allowed unless they are another frame.
Result<void> check_lz4(ByteView input) {
  constexpr uint32_t kIsUncompressed = 0x80000000;
  constexpr size_t kSizeBytes = 4;
  WEIR_TRY(const Lz4Head head, check_lz4_head(input));
  ByteView rest = input.subspan(head.bytes);
  while (rest.size() >= kSizeBytes) {
    const uint32_t word = std::byteswap(load_be<uint32_t>(rest.data()));
    rest = rest.subspan(kSizeBytes);
    if (word == 0) {
      if (begins_with(rest, kLz4Magic)) return unreadable("lz4", "more than one frame");
      return {};
    }
    const size_t block = (word & ~kIsUncompressed) + (head.has_block_checksums ? kSizeBytes : 0);
    if (block > rest.size()) break;
    rest = rest.subspan(block);
  }
  return unreadable("lz4", "truncated frame");
}

}  // namespace

Result<void> check_frame(Compression compression, ByteView input) {
  switch (compression) {
    case Compression::kNone: return {};
    case Compression::kGzip: return check_gzip(input);
    case Compression::kSnappy: return check_snappy_blocks(input);
    case Compression::kLz4: return check_lz4(input);
    case Compression::kZstd: return check_zstd_frames(input);
  }
  WEIR_UNREACHABLE(static_cast<int>(compression));
}

}  // namespace weir::codec
