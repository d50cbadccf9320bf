#include "weir/protocol/weir/mirror_state.h"

#include "weir/protocol/weir/mirror_wire.h"

namespace weir {

std::string_view phase_name(MirrorPhase phase) {
  switch (phase) {
    case MirrorPhase::kAttached: return "attached";
    case MirrorPhase::kTruncating: return "truncating";
    case MirrorPhase::kMirroring: return "mirroring";
    case MirrorPhase::kStopping: return "stopping";
    case MirrorPhase::kPromoted: return "promoted";
  }
  return "unknown";
}

std::string MirrorDefinition::encode() const { return to_field_text(*this); }
MirrorDefinition MirrorDefinition::decode(std::string_view text) { return from_field_text<MirrorDefinition>(text); }

std::string MirrorTopic::encode() const { return to_field_text(*this); }
MirrorTopic MirrorTopic::decode(std::string_view text) { return from_field_text<MirrorTopic>(text); }

}  // namespace weir
