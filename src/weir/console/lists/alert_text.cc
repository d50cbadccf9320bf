#include "weir/console/lists/alert_text.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "weir/base/text.h"
#include "weir/http/text.h"

namespace weir::console {
namespace {

struct Token {
  std::string text;
  bool is_quoted = false;  // 'text'
  bool is(std::string_view word) const { return !is_quoted && equals_ignore_case(text, word); }
};

bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_'; }

// Words, texts in quotes, and every other character by itself. Comments are left out. The statement has been parsed: it is whole.
std::vector<Token> tokens_of(std::string_view sql) {
  std::vector<Token> tokens;
  for (size_t at = 0; at < sql.size();) {
    if (sql.substr(at).starts_with("--")) {
      at = std::min(sql.find_first_of("\n\r", at), sql.size());
    } else if (sql[at] == '\'') {
      Token text{.text = "", .is_quoted = true};
      for (++at; at < sql.size() && (sql[at] != '\'' || sql.substr(at).starts_with("''")); ++at) {
        text.text += sql[at];
        if (sql[at] == '\'') ++at;
      }
      ++at;
      tokens.push_back(std::move(text));
    } else {
      size_t end = at;
      while (end < sql.size() && is_letter(sql[end])) ++end;
      end = std::max(end, at + 1);
      if (sql[at] != ' ' && sql[at] != '\n' && sql[at] != '\t' && sql[at] != '\r')
        tokens.push_back({.text = std::string(sql.substr(at, end - at))});
      at = end;
    }
  }
  return tokens;
}

std::string host_of(std::string_view url) {
  const size_t scheme = url.find("://");
  if (scheme != std::string_view::npos) url.remove_prefix(scheme + 3);
  url = url.substr(0, url.find_first_of("/?#"));
  const size_t user = url.rfind('@');
  return std::string(user == std::string_view::npos ? url : url.substr(user + 1));
}

// The text of the argument `name => '...'` behind `at`, before the next notification.
std::string argument(const std::vector<Token>& tokens, size_t at, std::string_view name) {
  for (; at + 3 < tokens.size() && !tokens[at].is(")"); ++at) {
    if (tokens[at].is(name) && tokens[at + 1].is("=") && tokens[at + 2].is(">") && tokens[at + 3].is_quoted)
      return tokens[at + 3].text;
  }
  return "";
}

}  // namespace

std::string notification_summary(std::string_view statement) {
  const std::vector<Token> tokens = tokens_of(statement);
  std::string said;
  bool is_notified = false;
  for (size_t i = 0; i + 1 < tokens.size(); ++i) {
    is_notified = is_notified || tokens[i].is("notify");
    const bool is_email = tokens[i].is("email");
    if (!is_notified || !tokens[i + 1].is("(") || (!is_email && !tokens[i].is("webhook"))) continue;
    const std::string to = is_email ? argument(tokens, i, "to") : host_of(argument(tokens, i, "url"));
    said += (said.empty() ? "" : ", ") + std::string(is_email ? "email" : "webhook") + (to.empty() ? "" : " to " + to);
  }
  return said;
}

}  // namespace weir::console
