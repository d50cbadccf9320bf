#include "weir/codec/frame.h"

#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/codec/lz4.h"

namespace weir::codec {
namespace {

constexpr size_t kLz4Flags = 4;
constexpr size_t kLz4Sizes = 5;

bool passes(Compression compression, ByteView block) { return check_frame(compression, block).has_value(); }

Bytes sample(Compression compression) {
  return *Codecs().compress(compression, default_level(compression), to_bytes(std::string(3000, 'x')));
}

Bytes noise_of(size_t size) {
  Prng prng(7);
  Bytes bytes(size);
  for (std::byte& byte : bytes) byte = static_cast<std::byte>(prng.next());
  return bytes;
}

// An lz4 frame with one header byte changed and the header checksum recomputed.
Bytes lz4_with(size_t at, unsigned value) {
  Bytes frame = sample(Compression::kLz4);
  frame[at] = static_cast<std::byte>(value);
  frame[kLz4Sizes + 1] = static_cast<std::byte>(lz4_header_checksum(ByteView(frame).subspan(kLz4Flags, 2)));
  return frame;
}

// Property: our own frames pass under their codec and under no other. Fails if a valid frame is rejected, or a batch that names
// the wrong codec is accepted.
TEST(Frames, each_codec_accepts_only_its_own_frames) {
  constexpr Compression kFramed[] = {Compression::kGzip, Compression::kSnappy, Compression::kLz4, Compression::kZstd};
  for (const Compression compression : kFramed) {
    const Bytes block = sample(compression);
    EXPECT_TRUE(passes(compression, block)) << name_of(compression);
    EXPECT_FALSE(passes(compression, {})) << name_of(compression);
    for (const Compression other : kFramed) {
      if (other != compression && other != Compression::kSnappy) EXPECT_FALSE(passes(other, block)) << name_of(other);
    }
  }
  EXPECT_FALSE(passes(Compression::kSnappy, to_bytes("\xff\x06" + std::string(9000, 's')))) << "9000 bytes that make 895";
  EXPECT_TRUE(passes(Compression::kSnappy, to_bytes("\x04\x0c"
                                                    "four")))
      << "a raw block";
}

// Property: lz4 frames are accepted or rejected as Kafka 4.3.1 did with the same frames. Fails if linked blocks are stored, which
// would stop every Java consumer.
TEST(Frames, rejects_lz4_frames_that_java_cannot_read) {
  EXPECT_TRUE(passes(Compression::kLz4, lz4_with(kLz4Flags, 0x60)));
  EXPECT_TRUE(passes(Compression::kLz4, lz4_with(kLz4Sizes, 0x70))) << "4 MiB blocks";
  EXPECT_FALSE(passes(Compression::kLz4, lz4_with(kLz4Flags, 0x40))) << "linked blocks";
  EXPECT_FALSE(passes(Compression::kLz4, lz4_with(kLz4Flags, 0xa0))) << "version 2";
  EXPECT_FALSE(passes(Compression::kLz4, lz4_with(kLz4Flags, 0x61))) << "a dictionary";
  EXPECT_FALSE(passes(Compression::kLz4, lz4_with(kLz4Flags, 0x62))) << "a reserved flag";
  EXPECT_FALSE(passes(Compression::kLz4, lz4_with(kLz4Sizes, 0x41))) << "a reserved bit";
  EXPECT_FALSE(passes(Compression::kLz4, lz4_with(kLz4Sizes, 0x30))) << "blocks that do not exist";
  Bytes wrong = sample(Compression::kLz4);
  wrong[kLz4Sizes + 1] ^= std::byte{1};
  EXPECT_FALSE(passes(Compression::kLz4, wrong)) << "its checksum";
}

// Property: truncated data and unexpected trailing frames are rejected, except for gzip, whose header does not reveal them. Fails
// if a batch that a producer truncated is stored and stops its consumers.
TEST(Frames, rejects_truncated_frames) {
  for (const Compression compression : {Compression::kSnappy, Compression::kLz4, Compression::kZstd}) {
    Bytes block = *Codecs().compress(compression, default_level(compression), noise_of(200'000));
    ASSERT_TRUE(passes(compression, block)) << name_of(compression);
    for (const size_t missing : {size_t{1}, size_t{5}, size_t{70'000}, block.size() - 20}) {
      EXPECT_FALSE(passes(compression, ByteView(block).first(block.size() - missing))) << name_of(compression) << missing;
    }
    const Bytes once = block;
    block.insert(block.end(), once.begin(), once.end());
    EXPECT_EQ(passes(compression, block), compression != Compression::kLz4) << "Java reads one lz4 frame";
  }
}

// Property: a zstd frame that requires a dictionary, or a larger window than clients allow, is rejected.
TEST(Frames, zstd_windows) {
  // A frame with a single one-byte block.
  const auto frame = [](unsigned descriptor, unsigned window) {
    Bytes bytes = to_bytes(std::string("\x28\xb5\x2f\xfd??\x09\0\0x", 10));
    bytes[4] = static_cast<std::byte>(descriptor);
    bytes[5] = static_cast<std::byte>(window);
    return bytes;
  };
  EXPECT_TRUE(passes(Compression::kZstd, frame(0, 17 << 3))) << "128 MiB";
  EXPECT_FALSE(passes(Compression::kZstd, frame(0, 17 << 3 | 1)));
  EXPECT_FALSE(passes(Compression::kZstd, frame(0, 0xff)));
  EXPECT_TRUE(passes(Compression::kZstd, frame(0x20, 0xff))) << "a single segment has no window";
}

// Property: short or corrupt input never causes a read past its end.
TEST(Frames, never_reads_past_the_end) {
  Prng prng(1);
  for (int i = 0; i < 20'000; ++i) {
    const auto compression = static_cast<Compression>(prng.below(kCompressionCount));
    Bytes block = compression == Compression::kNone ? Bytes(20) : sample(compression);
    block.resize(std::min<size_t>(block.size(), prng.below(24)));
    if (!block.empty()) block[prng.below(block.size())] = static_cast<std::byte>(prng.next());
    block.shrink_to_fit();
    (void)passes(compression, block);
  }
}

}  // namespace
}  // namespace weir::codec
