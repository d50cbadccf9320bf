#include "weir/shell/completion.h"

#include <algorithm>

#include "weir/base/text.h"
#include "weir/shell/commands.h"
#include "weir/shell/statement_scan.h"

namespace weir::shell {
namespace {

constexpr std::string_view kBeginnings[] = {"BACKTEST", "CREATE", "DESCRIBE",  "DROP", "EXPLAIN",
                                            "SELECT",   "SHOW",   "SUBSCRIBE", "WITH"};
constexpr std::string_view kCreated[] = {"ALERT", "ENDPOINT", "MATERIALIZED VIEW", "OR REPLACE", "SOURCE", "VIEW"};
constexpr std::string_view kDropped[] = {"ALERT", "ENDPOINT", "MATERIALIZED VIEW", "SOURCE", "VIEW"};
constexpr std::string_view kShown[] = {"ALERTS", "CREATE", "ENDPOINTS", "MATERIALIZED VIEWS", "SOURCES", "VIEWS"};
constexpr std::string_view kWords[] = {"AND",      "AS",   "BETWEEN",   "CASE",          "COOLDOWN", "DELAY",    "DESC",
                                       "DISTINCT", "ELSE", "END",       "FILTER",        "FROM",     "GROUP BY", "HAVING",
                                       "ILIKE",    "IN",   "INTERVAL",  "IS NOT NULL",   "IS NULL",  "KEY",      "LIKE",
                                       "LIMIT",    "NOT",  "NOTIFY",    "NULL",          "OFFSET",   "OR",       "ORDER BY",
                                       "SELECT",   "THEN", "TIMESTAMP", "WATERMARK FOR", "WHEN",     "WHERE",    "WITH"};

bool is_of_word(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '$' || c == '.' ||
         c == '"' || static_cast<unsigned char>(c) >= 0x80;
}

// Splits `text` into lowercase words and single symbols. A quoted identifier keeps its spaces.
std::vector<std::string> words_of(std::string_view text) {
  std::vector<std::string> words;
  for (size_t i = 0; i < text.size();) {
    size_t end = i;
    bool is_quoted = false;
    for (; end < text.size() && (is_quoted || is_of_word(text[end])); ++end) is_quoted = is_quoted != (text[end] == '"');
    if (end > i)
      words.push_back(ascii_lower(text.substr(i, end - i)));
    else if (text[i] > ' ')
      words.emplace_back(1, text[i]);
    i = std::max(end, i + 1);
  }
  return words;
}

std::string without_quotes(std::string_view name) {
  std::string out = ascii_lower(name);
  std::erase(out, '"');
  return out;
}

class CompletionBuilder {
 public:
  CompletionBuilder(std::string_view typed, std::span<const Relation> relations) : typed_(typed), relations_(relations) {}

  // Keywords follow the case of the typed prefix.
  void add_words(std::span<const std::string_view> words) {
    const bool is_lowercase = std::ranges::any_of(typed_, [](char c) { return c >= 'a' && c <= 'z'; });
    for (const std::string_view word : words) {
      if (!typed_.empty() && ascii_lower(word).starts_with(ascii_lower(typed_)))
        found_.push_back(is_lowercase ? ascii_lower(word) : std::string(word));
    }
  }
  // Like add_words, but also offers the words for an empty prefix.
  void add_all(std::span<const std::string_view> words) {
    if (!typed_.empty()) return add_words(words);
    for (const std::string_view word : words) found_.emplace_back(word);
  }
  // Offers a schema before its relations, because there may be thousands of topics.
  void add_relations() {
    const std::string start = without_quotes(typed_);
    for (const Relation& relation : relations_) {
      const std::string schema = relation.schema.empty() ? "" : ascii_lower(relation.schema) + ".";
      const bool is_inside = schema.empty() || start.starts_with(schema);
      if (!is_inside && schema.starts_with(start)) found_.push_back(sql_name(relation.schema) + ".");
      if (is_inside && (schema + ascii_lower(relation.name)).starts_with(start)) found_.push_back(qualified_name(relation));
    }
  }
  // Offers the columns of the relations in the statement, also after a qualifier like "events.".
  void add_columns(const std::vector<std::string>& statement) {
    const size_t dot = typed_.rfind('.');
    const std::string_view before = dot == std::string_view::npos ? std::string_view() : typed_.substr(0, dot + 1);
    const std::string start = without_quotes(typed_.substr(before.size()));
    for (const Relation& relation : relations_) {
      if (std::ranges::find(statement, ascii_lower(qualified_name(relation))) == statement.end()) continue;
      for (const ColumnName& column : relation.columns) {
        if (ascii_lower(column.name).starts_with(start)) found_.push_back(std::string(before) + sql_name(column.name));
      }
    }
  }

  Completions take() {
    std::ranges::sort(found_);
    const auto repeated = std::ranges::unique(found_);
    found_.erase(repeated.begin(), repeated.end());
    return {.prefix_length = typed_.size(), .words = std::move(found_)};
  }

 private:
  std::string_view typed_;
  std::span<const Relation> relations_;
  std::vector<std::string> found_;
};

// Returns the start of the word at the cursor, or npos inside a string or comment.
size_t word_begin(std::string_view before) {
  StatementScan scan;
  scan.advance(before);
  size_t begin = before.size();
  if (scan.open_delimiter() == '"')
    begin = before.rfind('"');
  else if (scan.open_delimiter() != '-')
    return std::string_view::npos;
  bool is_quoted = false;
  while (begin > 0 && (is_quoted || is_of_word(before[begin - 1]))) {
    --begin;
    is_quoted = is_quoted != (before[begin] == '"');
  }
  return begin;
}

Completions command_completions(std::string_view line, std::span<const Relation> relations) {
  const size_t blank = line.find(' ');
  if (blank == std::string_view::npos) {
    Completions completions{.prefix_length = line.size(), .words = {}};
    for (const CommandRow& row : command_rows()) {
      if (std::string_view(row.name).starts_with(line)) completions.words.emplace_back(row.name);
    }
    return completions;
  }
  CompletionBuilder names(line.substr(line.rfind(' ') + 1), relations);
  if (line.starts_with("\\d")) names.add_relations();
  return names.take();
}

}  // namespace

Completions completions_at(std::string_view before, std::string_view after, std::span<const Relation> relations,
                           std::span<const std::string> functions) {
  const size_t line = before.rfind('\n') + 1;  // 0 when there is none
  if (before.substr(line).starts_with('\\')) return command_completions(before.substr(line), relations);
  const size_t begin = word_begin(before);
  if (begin == std::string_view::npos) return {};
  const std::vector<std::string> words = words_of(before.substr(0, begin));
  CompletionBuilder builder(before.substr(begin), relations);
  const std::string first = words.empty() ? "" : words.front();
  const std::string last = words.empty() ? "" : words.back();

  const bool is_named_here = is_one_of(last, {"from", "join", "describe", "desc"}) && !(first != last && last == "desc");
  const bool is_of_drop = first == "drop" && words.size() > 1 && last != "materialized";
  const bool is_of_show = first == "show" && words.size() > 1 && words[1] == "create";
  const bool is_of_window =
      last == "(" && words.size() > 1 && is_one_of(words[words.size() - 2], {"tumble", "hop", "cumulate", "session"});
  if (words.empty()) {
    builder.add_all(kBeginnings);
  } else if (is_named_here || is_of_drop || is_of_show || is_of_window) {
    builder.add_relations();
  } else if (words.size() == 1 && is_one_of(first, {"create", "drop", "show"})) {
    const std::span<const std::string_view> follow[] = {kCreated, kDropped, kShown};
    builder.add_all(follow[first == "create" ? 0 : first == "drop" ? 1 : 2]);
  } else {
    std::vector<std::string> statement = words;
    for (std::string& word : words_of(after)) statement.push_back(std::move(word));
    builder.add_columns(statement);
    builder.add_words(std::vector<std::string_view>(functions.begin(), functions.end()));
    builder.add_words(kWords);
  }
  return builder.take();
}

}  // namespace weir::shell
