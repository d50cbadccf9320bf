#include "weir/chain/link.h"

#include "weir/base/reader.h"
#include "weir/base/writer.h"
#include "weir/chain/topic_log.h"

namespace weir::chain {

Bytes Link::encode() const {
  Writer out(sizeof(Link));
  for (const uint8_t field : {version, flags, kind}) out.integer(field);
  for (const uint64_t field : {id.high, id.low, after.high, after.low}) out.integer(field);
  out.i64(base.value());
  out.i64(timestamp);
  out.integer(frame_bytes);
  return std::move(out).take();
}

std::optional<Link> Link::decode(ByteView key) {
  Reader in(key);
  Link link;
  for (uint8_t* const field : {&link.version, &link.flags, &link.kind}) *field = in.integer<uint8_t>();
  for (uint64_t* const field : {&link.id.high, &link.id.low, &link.after.high, &link.after.low}) *field = in.integer<uint64_t>();
  link.base = Offset(in.i64());
  link.timestamp = in.i64();
  link.frame_bytes = in.integer<uint64_t>();
  if (in.failed()) return std::nullopt;
  return link;
}

void ChainState::advance(const Link& link) {
  if (link.has(Link::kFirstPiece)) frame_begin = position;
  // The flags of a frame take effect only when the whole frame counts.
  if (link.has(Link::kLastPiece)) {
    if (link.kind == static_cast<uint8_t>(FrameKind::kReset)) cycle_begin = base = kNoOffset;
    if (link.has(Link::kBeginsCycle)) cycle_begin = frame_begin;
    if (link.has(Link::kCompletesCycle) && cycle_begin != kNoOffset) base = cycle_begin;
  }
  is_base_named = link.base == base;
  last = link.id;
  last_at = position;
  position = position.next();
}

}  // namespace weir::chain
