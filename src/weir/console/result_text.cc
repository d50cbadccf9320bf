#include "weir/console/result_text.h"

#include <utility>

#include "weir/codec/json.h"

namespace weir::console {

void ResultText::append(std::string_view json) {
  if (parts_.empty() || !parts_.back().unescaped.empty()) parts_.emplace_back();
  parts_.back().json += json;
  size_ += json.size();
}

void ResultText::append_string(std::string text) {
  if (text.size() <= kPieceBytes) return append(codec::json_string(text));
  append("\"");
  size_ += text.size();
  parts_.back().unescaped = std::move(text);
  append("\"");
}

std::string ResultText::take() {
  if (parts_.empty()) return {};
  Part& part = parts_.front();
  std::string out = std::exchange(part.json, {});
  const std::string_view piece = std::string_view(part.unescaped).substr(part.taken, kPieceBytes);
  size_ -= out.size() + piece.size();
  const std::string quoted = codec::json_string(piece);
  out.append(quoted, 1, quoted.size() - 2);
  part.taken += piece.size();
  if (part.taken == part.unescaped.size()) parts_.pop_front();
  return out;
}

}  // namespace weir::console
