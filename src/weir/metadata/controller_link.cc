#include "weir/metadata/controller_link.h"

#include <algorithm>

namespace weir::metadata {

bool has_error(const protocol::Struct& type, const void* response, ErrorCode code) {
  return std::ranges::any_of(type.fields, [&](const protocol::Field& field) {
    const std::byte* member = static_cast<const std::byte*>(response) + field.offset;
    if (field.kind == protocol::Kind::kError) return *reinterpret_cast<const ErrorCode*>(member) == code;
    if (field.kind != protocol::Kind::kStruct) return false;
    if (field.sequence == nullptr) return has_error(*field.type, member, code);
    const protocol::Elements elements = field.sequence->view(member);
    for (size_t i = 0; i < elements.count; ++i) {
      if (has_error(*field.type, elements.first + i * field.sequence->stride, code)) return true;
    }
    return false;
  });
}

}  // namespace weir::metadata
