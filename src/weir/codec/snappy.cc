#include "weir/codec/snappy.h"

#include <snappy.h>

#include <algorithm>
#include <limits>

#include "weir/base/endian.h"
#include "weir/codec/output.h"

namespace weir::codec {
namespace {

// "\x82SNAPPY\0", version 1, least compatible version 1.
constexpr unsigned char kXerialHeader[16] = {0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0, 0, 0, 0, 1, 0, 0, 0, 1};
constexpr size_t kXerialMagicBytes = 8;
constexpr size_t kXerialBlockBytes = 32 * 1024;

// A copy element makes at most 64 bytes out of 3, so no valid block grows by more than this; a larger claim is a lie,
// refused before memory is given to it.
constexpr size_t kExpansionMax = 22;

bool is_xerial(ByteView input) {
  return input.size() >= sizeof kXerialHeader && std::memcmp(input.data(), kXerialHeader, kXerialMagicBytes) == 0;
}

// No element of a block takes more than this for each byte that it makes.
constexpr size_t kShrinkingMax = 6;

const char* chars(const std::byte* at) { return reinterpret_cast<const char*>(at); }

// What a block says it holds.
Result<size_t> size_of_block(ByteView block) {
  size_t size = 0;
  if (!snappy::GetUncompressedLength(chars(block.data()), block.size(), &size) || size / kExpansionMax > block.size()) {
    return fail(ErrorCode::kCorruptMessage, "invalid snappy data: bad length");
  }
  return size;
}

Result<void> snappy_block(ByteView block, CappedOutput& out) {
  WEIR_TRY(const size_t size, size_of_block(block));
  WEIR_CHECK(out.reserve(size));
  if (out.room() < size) return out.produced(size);  // says that it is too large
  if (!snappy::RawUncompress(chars(block.data()), block.size(), reinterpret_cast<char*>(out.at()))) {
    return fail(ErrorCode::kCorruptMessage, "invalid snappy data");
  }
  return out.produced(size);
}

// Calls `block` with each block of `input`, which is one itself when it has no frame.
template <typename Block>
Result<void> each_snappy_block(ByteView input, Block block) {
  if (!is_xerial(input)) return block(input);
  while (!input.empty()) {
    if (is_xerial(input)) {  // the first header, or that of a stream appended to the first
      input = input.subspan(sizeof kXerialHeader);
      continue;
    }
    if (input.size() < sizeof(int32_t)) return fail(ErrorCode::kCorruptMessage, "truncated snappy frame");
    const auto size = load_be<int32_t>(input.data());
    input = input.subspan(sizeof(int32_t));
    if (size <= 0 || static_cast<size_t>(size) > input.size()) {
      return fail(ErrorCode::kCorruptMessage,
                  fmt::format("snappy frame declares a block of {} bytes, but only {} remain", size, input.size()));
    }
    WEIR_CHECK(block(input.first(static_cast<size_t>(size))));
    input = input.subspan(static_cast<size_t>(size));
  }
  return {};
}

}  // namespace

Result<void> check_snappy_blocks(ByteView input) {
  return each_snappy_block(input, [](ByteView block) -> Result<void> {
    WEIR_TRY(const size_t size, size_of_block(block));
    if (block.size() / kShrinkingMax <= size) return {};
    return fail(ErrorCode::kCorruptMessage, "invalid snappy data: bad length");
  });
}

Result<Bytes> Snappy::compress(ByteView input) {
  if (input.size() > std::numeric_limits<int32_t>::max()) return fail(ErrorCode::kInvalidArgument, "cannot compress more than 2 GiB at once");
  const size_t blocks = (input.size() + kXerialBlockBytes - 1) / kXerialBlockBytes;
  Bytes output(sizeof kXerialHeader + blocks * (sizeof(int32_t) + snappy::MaxCompressedLength(kXerialBlockBytes)));
  std::memcpy(output.data(), kXerialHeader, sizeof kXerialHeader);
  size_t at = sizeof kXerialHeader;
  for (size_t from = 0; from < input.size(); from += kXerialBlockBytes) {
    const ByteView block = input.subspan(from, std::min(kXerialBlockBytes, input.size() - from));
    size_t size = 0;
    snappy::RawCompress(chars(block.data()), block.size(), reinterpret_cast<char*>(output.data() + at + sizeof(int32_t)), &size);
    store_be(output.data() + at, static_cast<int32_t>(size));
    at += sizeof(int32_t) + size;
  }
  output.resize(at);
  return output;
}

Result<void> Snappy::decompress(ByteView input, size_t output_bytes_max, Bytes& output) {
  CappedOutput out(output, input.size(), output_bytes_max);
  WEIR_CHECK(each_snappy_block(input, [&out](ByteView block) { return snappy_block(block, out); }));
  out.finish();
  return {};
}

}  // namespace weir::codec
