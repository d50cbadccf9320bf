#include "weir/tier/segment_footer.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/base/reader.h"
#include "weir/base/writer.h"
#include "weir/tier/envelope.h"

namespace weir::tier {
namespace {

constexpr std::string_view kFooterMagic = "WTSG";

}  // namespace

Result<void> Block::verify(ByteView content) const {
  if (std::ssize(content) == bytes && crc32c(content) == crc) return {};
  return fail(ErrorCode::kMalformedFile,
              fmt::format("the object is corrupt: CRC mismatch in the block before offset {}", end.value()));
}

size_t SegmentFooter::index_of(Offset offset) const {
  return static_cast<size_t>(std::ranges::upper_bound(blocks, offset, {}, &Block::end) - blocks.begin());
}

std::string SegmentFooter::encode(const RemoteSegment& segment) const {
  Writer out;
  out.integer(segment.random);
  out.varlong(segment.base.value());
  out.varlong(segment.end.value());
  out.varlong(std::ssize(blocks));
  for (const Block& block : blocks) {
    for (const int64_t number : {block.end.value(), block.bytes, block.largest_timestamp}) out.varlong(number);
    out.u32(block.crc);
  }
  out.varlong(std::ssize(aborted));
  for (const storage::AbortedTransaction& one : aborted) {
    out.varlong(one.producer_id.value());
    for (const Offset offset : {one.first_offset, one.last_offset, one.last_stable_offset}) out.varlong(offset.value());
  }
  out.bytes(producers);
  out.i64(segment.bytes);  // at a fixed distance from the end, so that the footer can be found without the manifest
  return seal(kFooterMagic, out.view());
}

Result<Offset> SegmentFooter::decode_end(ByteView content) {
  WEIR_TRY(const ByteView body, unseal(kFooterMagic, content));
  Reader in(body);
  (void)in.integer<uint64_t>();
  (void)in.varlong();
  return Offset(in.varlong());
}

Result<SegmentFooter> SegmentFooter::decode(const RemoteSegment& segment, ByteView content) {
  WEIR_TRY(const ByteView body, unseal(kFooterMagic, content));
  Reader in(body);
  if (in.integer<uint64_t>() != segment.random || Offset(in.varlong()) != segment.base || Offset(in.varlong()) != segment.end)
    in.fail();
  SegmentFooter footer;
  int64_t position = 0;
  Offset end = segment.base;
  for (int64_t count = in.varlong(); count > 0 && !in.failed(); --count) {
    const Block block{Offset(in.varlong()), position, in.varlong(), in.varlong(), in.u32()};
    if (block.end <= end || block.end > segment.end || block.bytes <= 0 || block.bytes > segment.bytes - position) {
      in.fail();
      break;
    }
    footer.blocks.push_back(block);
    position += block.bytes;
    end = block.end;
  }
  for (int64_t count = in.varlong(); count > 0 && !in.failed(); --count)
    footer.aborted.push_back({ProducerId(in.varlong()), Offset(in.varlong()), Offset(in.varlong()), Offset(in.varlong())});
  const ByteView producers = in.bytes(in.remaining() - std::min(in.remaining(), sizeof(int64_t)));
  footer.producers.assign(producers.begin(), producers.end());
  if (in.i64() != segment.bytes || position != segment.bytes || in.failed())
    return fail(ErrorCode::kMalformedFile, "the object is corrupt: its footer does not match the manifest");
  return footer;
}

}  // namespace weir::tier
