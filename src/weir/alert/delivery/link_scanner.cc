#include "weir/alert/delivery/link_scanner.h"

#include "weir/base/text.h"

namespace weir::alert {
namespace {

constexpr std::string_view kLinkSpaces = " \t\r\n";

bool ends_with_word(std::string_view text, std::string_view word) {
  return text.size() >= word.size() && equals_ignore_case(text.substr(text.size() - word.size()), word);
}

bool ends_with_link_attribute(std::string_view text) {
  text = text.substr(0, text.find_last_not_of(kLinkSpaces) + 1);
  if (!text.ends_with('=')) return false;
  text = text.substr(0, text.find_last_not_of(" =") + 1);
  return ends_with_word(text, "href") || ends_with_word(text, "src");
}

}  // namespace

bool LinkScanner::ends_link(std::string_view rest) const {
  const char c = rest.front();
  if (quote_ != 0) return c == quote_;
  if (is_html_ && (c == '\'' || c == ')' || rest.starts_with("&nbsp;"))) return true;
  return kLinkSpaces.contains(c) || c == '"' || c == '<' || c == '>';
}

void LinkScanner::add_literal(std::string_view text) {
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const std::string_view before = text.substr(0, i);
    const std::string_view rest = text.substr(i);
    if (is_html_ && quote_ == 0 && (c == '"' || c == '\'') && ends_with_link_attribute(before)) {
      quote_ = c;
      position_ = Position::kHost;
      if (rest.substr(1).starts_with("//")) i += 2;
    } else if (ends_link(rest)) {
      quote_ = 0;
      position_ = Position::kOutside;
    } else if (c == ':' && !is_after_host()) {
      if (rest.starts_with("://") || ends_with_word(before, "mailto")) position_ = Position::kHost;
      if (rest.starts_with("://")) i += 2;
      if (ends_with_word(before, "\"data") || ends_with_word(before, "'data")) position_ = Position::kOutside;
    } else if (position_ == Position::kHost && std::string_view("/?#&").contains(c)) {
      position_ = Position::kAfterHost;
    }
  }
}

void LinkScanner::add_value(std::string_view text) {
  const bool is_url = (text.starts_with("https://") || text.starts_with("http://")) && !text.contains(' ');
  if (is_url && position_ == Position::kOutside) position_ = Position::kHost;
}

}  // namespace weir::alert
