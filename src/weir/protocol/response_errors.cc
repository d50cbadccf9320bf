#include "weir/protocol/response_errors.h"

namespace weir::protocol {
namespace {

void collect_errors(const Struct& type, std::byte* instance, std::vector<ErrorCode*>& errors) {
  for (const Field& field : type.fields) {
    if (field.kind != Kind::kError && field.kind != Kind::kStruct) continue;
    std::byte* const member = instance + field.offset;
    const Elements elements = field.sequence == nullptr ? Elements{member, 1} : field.sequence->view(member);
    const size_t stride = field.sequence == nullptr ? 0 : field.sequence->stride;
    for (size_t i = 0; i < elements.count; ++i) {
      auto* const element = const_cast<std::byte*>(elements.first + i * stride);  // the caller's instance is mutable
      if (field.kind == Kind::kStruct) {
        collect_errors(*field.type, element, errors);
      } else if (auto* const code = reinterpret_cast<ErrorCode*>(element); *code != ErrorCode::kNone) {
        errors.push_back(code);
      }
    }
  }
}

}  // namespace

std::vector<ErrorCode*> errors_in(const Message& message, void* instance) {
  std::vector<ErrorCode*> errors;
  collect_errors(*message.root, static_cast<std::byte*>(instance), errors);
  return errors;
}

}  // namespace weir::protocol
