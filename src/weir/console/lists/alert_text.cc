#include "weir/console/lists/alert_text.h"

#include <vector>

#include "weir/sql/parser/lexer.h"

namespace weir::console {
namespace {

std::string host_of(std::string_view url) {
  const size_t scheme = url.find("://");
  if (scheme != std::string_view::npos) url.remove_prefix(scheme + 3);
  url = url.substr(0, url.find_first_of("/?#"));
  const size_t user = url.rfind('@');
  return std::string(user == std::string_view::npos ? url : url.substr(user + 1));
}

// The value of the argument `name => '...'` of the notification that starts at `at`, or an empty string.
std::string named_argument(const std::vector<sql::Token>& tokens, size_t at, std::string_view name) {
  for (; at + 2 < tokens.size() && !tokens[at].is_symbol(")"); ++at) {
    const bool is_assigned = tokens[at + 1].is_symbol("=>") || tokens[at + 1].is_symbol(":=");
    if (tokens[at].is_word(name) && is_assigned && tokens[at + 2].kind == sql::TokenKind::kString) return tokens[at + 2].text;
  }
  return "";
}

}  // namespace

std::string notification_summary(std::string_view statement) {
  const std::vector<sql::Token> tokens = sql::tokens_of(statement);
  std::string summary;
  bool is_after_notify = false;
  for (size_t i = 0; i + 1 < tokens.size(); ++i) {
    is_after_notify = is_after_notify || tokens[i].is_word("notify");
    const bool is_email = tokens[i].is_word("email");
    if (!is_after_notify || !tokens[i + 1].is_symbol("(") || (!is_email && !tokens[i].is_word("webhook"))) continue;
    const std::string to = is_email ? named_argument(tokens, i, "to") : host_of(named_argument(tokens, i, "url"));
    summary += (summary.empty() ? "" : ", ") + tokens[i].text + (to.empty() ? "" : " to " + to);
  }
  return summary;
}

}  // namespace weir::console
