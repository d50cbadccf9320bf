// The header of a link, and the rule that decides which links count. No I/O.
//
// Format: docs/formats/chain.md.
#pragma once

#include <cstdint>
#include <optional>

#include "weir/base/bytes.h"
#include "weir/base/ids.h"
#include "weir/base/uuid.h"

namespace weir::chain {

struct Link {
  static constexpr uint8_t kVersion = 1;
  static constexpr uint8_t kNoFrame = 0;  // the kind of an empty link
  static constexpr uint8_t kFirstPiece = 1;
  static constexpr uint8_t kLastPiece = 2;
  static constexpr uint8_t kCompressed = 4;
  static constexpr uint8_t kBeginsCycle = 8;
  static constexpr uint8_t kCompletesCycle = 16;

  uint8_t version = kVersion;
  uint8_t flags = 0;
  uint8_t kind = kNoFrame;  // or a FrameKind
  Uuid id = {};             // the writer's random number, and its counter
  Uuid after = {};
  Offset base = kNoOffset;
  TimestampMs timestamp = kNoTimestamp;
  uint64_t frame_bytes = 0;

  bool has(uint8_t flag) const { return (flags & flag) != 0; }
  Bytes encode() const;
  // Nullopt if `key` is too short to be a link.
  static std::optional<Link> decode(ByteView key);
};

// What all readers agree on once they have processed the records before `position`.
struct ChainState {
  Offset position = Offset(0);
  std::optional<Uuid> last = Uuid();  // the last link that counted; nullopt at a base, where the next link is known to count
  Offset frame_begin = kNoOffset;     // of the last first piece
  Offset cycle_begin = kNoOffset;     // of the last complete frame that begins a cycle
  Offset base = kNoOffset;
  bool is_base_named = true;   // the last link names `base`
  Offset last_at = kNoOffset;  // of the last link

  // The state before the link at `base`, which begins a complete cycle.
  static ChainState at_base(Offset base) { return {.position = base, .last = std::nullopt, .base = base}; }

  bool counts(const Link& link) const { return !last || link.after == *last; }
  // Advances past the record at `position`, which is `link` and counts.
  void advance(const Link& link);
  // Advances past a void record.
  void skip() { position = position.next(); }
};

}  // namespace weir::chain
