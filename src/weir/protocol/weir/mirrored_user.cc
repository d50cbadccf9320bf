#include "weir/protocol/weir/mirrored_user.h"

#include "weir/base/field_text.h"

namespace weir {

std::string MirroredUser::key() const { return std::string(kMirroredUserPrefix) + source_cluster_id + "." + name; }
std::string MirroredUser::encode() const { return to_field_text(*this); }
MirroredUser MirroredUser::decode(std::string_view text) { return from_field_text<MirroredUser>(text); }

}  // namespace weir
