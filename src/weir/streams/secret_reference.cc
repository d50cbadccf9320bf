#include "weir/streams/secret_reference.h"

namespace weir::streams {

std::optional<SecretReference> parse_secret_reference(std::string_view text) {
  constexpr std::string_view kVariable = "${env:";
  constexpr std::string_view kFile = "${file:";
  if (!text.ends_with('}') || text.find('}') + 1 != text.size()) return std::nullopt;
  text.remove_suffix(1);
  if (text.starts_with(kVariable) && text.size() > kVariable.size())
    return SecretReference{.path = "", .name = std::string(text.substr(kVariable.size()))};
  if (!text.starts_with(kFile)) return std::nullopt;
  text.remove_prefix(kFile.size());
  if (!text.starts_with('/') || text.ends_with(':')) return std::nullopt;
  const size_t colon = text.find(':');
  return SecretReference{.path = std::string(text.substr(0, colon)),
                         .name = colon == std::string_view::npos ? "" : std::string(text.substr(colon + 1))};
}

}  // namespace weir::streams
