#include "weir/tls/pem.h"

#include <algorithm>

namespace weir::tls {
namespace {

constexpr std::string_view kBegin = "-----BEGIN ";
constexpr std::string_view kEnd = "-----END ";
constexpr std::string_view kDashes = "-----";
constexpr size_t kLineChars = 64;

std::string with_line_ends(std::string_view text) {
  std::string lines;
  lines.reserve(text.size());
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 1 < text.size() && (text[i + 1] == 'n' || text[i + 1] == 'r')) {
      if (text[++i] == 'n') lines += '\n';
    } else if (text[i] != '\r') {
      lines += text[i];
    }
  }
  return lines;
}

// Legacy encrypted keys have headers, whose line breaks must be preserved.
std::string normalize_body(std::string_view body) {
  if (body.find(':') != std::string_view::npos)
    return std::string(body.substr(std::min(body.find_first_not_of(" \n"), body.size())));
  std::string lines;
  size_t chars = 0;
  for (const char c : body) {
    if (c == ' ' || c == '\n' || c == '\t') continue;
    lines += c;
    if (++chars % kLineChars == 0) lines += '\n';
  }
  if (chars % kLineChars != 0) lines += '\n';
  return lines;
}

}  // namespace

std::string normalize_pem(std::string_view text) {
  const std::string lines = with_line_ends(text);
  const std::string_view all = lines;
  std::string tidy;
  for (size_t at = all.find(kBegin); at != std::string_view::npos; at = all.find(kBegin, at)) {
    const size_t label = at + kBegin.size();
    const size_t label_end = all.find(kDashes, label);
    if (label_end == std::string_view::npos) break;
    const std::string last = std::string(kEnd) + std::string(all.substr(label, label_end - label)) + std::string(kDashes);
    const size_t body = label_end + kDashes.size();
    const size_t end = all.find(last, body);
    if (end == std::string_view::npos) break;
    tidy.append(all.substr(at, body - at))
        .append("\n")
        .append(normalize_body(all.substr(body, end - body)))
        .append(last)
        .append("\n");
    at = end + last.size();
  }
  return tidy;
}

}  // namespace weir::tls
