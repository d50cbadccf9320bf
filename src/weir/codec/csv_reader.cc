#include "weir/codec/csv_reader.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/codec/csv_number.h"
#include "weir/codec/json.h"

namespace weir::codec {
namespace {

constexpr size_t kCsvHeadBytes = 64 << 10;  // the delimiter is detected from at least this much input
constexpr size_t kCsvHeadLinesMin = 8;
constexpr size_t kCsvHeadRowsMax = 200;

std::unexpected<Error> invalid_csv(std::string message) { return fail(ErrorCode::kInvalidArgument, std::move(message)); }

size_t count_csv_line_ends(std::string_view text) {
  size_t count = 0;
  for (size_t i = 0; i < text.size(); ++i)
    count += text[i] == '\r' || (text[i] == '\n' && (i == 0 || text[i - 1] != '\r')) ? 1 : 0;
  return count;
}

// The offset after the line end at `at`. Returns 0 if more input is needed to find it.
size_t after_csv_line_end(std::string_view text, size_t at, bool is_ended) {
  if (at >= text.size() || (text[at] == '\r' && at + 1 == text.size())) return is_ended ? text.size() : 0;
  return at + (text.substr(at).starts_with("\r\n") ? 2 : 1);
}

}  // namespace

Result<size_t> split_csv_row(std::string_view text, char delimiter, bool is_ended, std::vector<CsvField>& fields) {
  const auto ends_field = [&](char c) { return c == delimiter || c == '\n' || c == '\r'; };
  const auto skip_spaces = [&](size_t at) {
    while (at < text.size() && text[at] == ' ' && delimiter != ' ') ++at;
    return at;
  };
  fields.clear();
  for (size_t at = 0;; ++at) {
    if (fields.size() == CsvReader::kFieldsMax) return invalid_csv(fmt::format("the row has more than {} fields", fields.size()));
    CsvField& field = fields.emplace_back();
    if (size_t quote = skip_spaces(at); quote < text.size() && text[quote] == '"') {
      for (;; field.text += '"') {
        const size_t close = text.find('"', quote + 1);
        if (close == std::string_view::npos && !is_ended) return 0;
        if (close == std::string_view::npos) return invalid_csv("a quoted field has no closing quote");
        field.text += text.substr(quote + 1, close - quote - 1);
        quote = close + 1;
        if (quote == text.size() || text[quote] != '"') break;
      }
      const size_t end = skip_spaces(quote);
      field.is_quoted = end == text.size() || ends_field(text[end]);
      if (field.is_quoted) at = end;
      // A field such as `"Big" shoes` is read as it is written, unless the quotes could change where it ends.
      if (!field.is_quoted && (field.text.ends_with('\\') || std::ranges::any_of(field.text, ends_field))) {
        return invalid_csv(fmt::format("field {} continues after its closing quote; write a quote within a quoted field as \"\"",
                                       fields.size()));
      }
    }
    if (!field.is_quoted) {
      const size_t begin = at;
      while (at < text.size() && !ends_field(text[at])) ++at;
      field.text = text.substr(begin, at - begin);
    }
    if (at == text.size() || text[at] == '\n' || text[at] == '\r') return after_csv_line_end(text, at, is_ended);
  }
}

namespace {

struct CsvDelimiterFit {
  int64_t score = 0;  // not positive if the character is not a delimiter
  size_t width = 0;   // the most frequent number of fields
  // The lines above the first split row, if they could also be the start of a file with one column.
  size_t doubtful_title_lines = 0;
};

// A delimiter splits most rows, into the same number of fields, and leaves no quotes within them.
CsvDelimiterFit fit_csv_delimiter(std::string_view head, char delimiter, bool is_ended) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  std::map<size_t, int64_t> rows_by_width;
  int64_t titles = 0, split = 0, unsplit = 0, with_quotes = 0, like_data = 0;
  size_t title_lines = 0;
  bool has_gap = false;  // an empty line separates the titles from the first split row
  std::vector<CsvField> fields;
  for (size_t rows = 0; rows < kCsvHeadRowsMax && !head.empty(); ++rows) {
    const Result<size_t> bytes = split_csv_row(head, delimiter, is_ended, fields);
    if (!bytes || *bytes == 0) break;
    if (split == 0 && fields.size() == 1) title_lines += count_csv_line_ends(head.substr(0, *bytes));
    head.remove_prefix(*bytes);
    const std::string& first = fields[0].text;
    if (fields.size() == 1) {
      if (split == 0) has_gap = trim(first).empty();
      if (!trim(first).empty() && !first.starts_with('#')) ++(split == 0 ? titles : unsplit);
      continue;
    }
    // The first comma is in a number below a header that has none.
    const bool is_in_number = !first.empty() && is_digit(first.back()) && is_digit(fields[1].text[0]);
    if (delimiter == ',' && split == 0 && titles > 0 && is_in_number) return {};
    const auto is_data = [](const CsvField& one) { return one.is_quoted || looks_like_csv_value(one.text); };
    like_data += split > 0 && std::ranges::any_of(fields, is_data) ? 1 : 0;
    ++split;
    ++rows_by_width[fields.size()];
    with_quotes +=
        std::ranges::any_of(fields, [](const CsvField& one) { return !one.is_quoted && one.text.contains('"'); }) ? 1 : 0;
  }
  if (split == 0 || (titles > 0 && (split == 1 || split <= unsplit))) return {};
  const auto usual = std::ranges::max_element(rows_by_width, {}, [](const auto& entry) { return entry.second; });
  const bool is_doubtful = titles > 0 && delimiter != '\t' && !has_gap && 2 * like_data <= split - 1;
  return {std::max<int64_t>(1, 2 * (split + usual->second - unsplit) - with_quotes), usual->first, is_doubtful ? title_lines : 0};
}

Result<char> detect_csv_delimiter(std::string_view head, bool is_ended, const CsvOptions& options) {
  constexpr std::pair<char, std::string_view> kCandidates[] = {{'\t', "tab"}, {';', "semicolon"}, {'|', "pipe"}, {',', "comma"}};
  CsvDelimiterFit best;
  std::pair<char, std::string_view> chosen{CsvOptions::kNoDelimiter, ""};
  std::string_view rival;
  for (const auto& candidate : kCandidates) {
    const CsvDelimiterFit fit = fit_csv_delimiter(head, candidate.first, is_ended);
    const bool is_tie = fit.score > 0 && fit.score == best.score && chosen.first != '\t';  // tabs are rare within values
    if (is_tie && fit.width == best.width) rival = candidate.second;
    if (fit.score <= best.score && !(is_tie && fit.width > best.width)) continue;
    best = fit;
    chosen = candidate;
    rival = {};
  }
  if (best.doubtful_title_lines > 0 && !options.skip_lines && options.columns.empty()) {
    return invalid_csv(fmt::format(
        "the header is ambiguous: this line is either a title or the header of a single column; specify {} if the header is on "
        "line {}, or {} if the file has one column",
        options.spelled("skip-lines", std::to_string(best.doubtful_title_lines)), best.doubtful_title_lines + 1,
        options.spelled("delimiter", "none")));
  }
  if (rival.empty()) return chosen.first;
  return invalid_csv(fmt::format("the delimiter is ambiguous; specify {} or {}", options.spelled("delimiter", chosen.second),
                                 options.spelled("delimiter", rival)));
}

}  // namespace

CsvReader::CsvReader(CsvOptions options) : options_(std::move(options)) {
  if (options_.columns.size() == 1 && !options_.delimiter) options_.delimiter = CsvOptions::kNoDelimiter;
}

void CsvReader::add(std::string_view piece) {
  buffer_.erase(0, std::exchange(position_, 0));
  if (decoder_error_) return;
  if (const Result<void> added = decoder_.add(piece, buffer_); !added) decoder_error_ = added.error();
  is_ended_ = piece.empty() && !decoder_error_;
}

// Skips the lines before the first row and finds the delimiter. Returns false if it needs more input.
Result<bool> CsvReader::read_start() {
  for (std::string_view text = unread(); !text.empty() || !is_ended_; text = unread()) {
    if (line_ == 1 && (text.starts_with("PK\x03\x04") || text.starts_with("\xD0\xCF\x11\xE0")))
      return invalid_csv("the input is a spreadsheet or an archive; save it as CSV");
    const size_t end = text.find_first_of("\r\n");
    const size_t bytes = after_csv_line_end(text, end, is_ended_);
    if (bytes == 0) return false;
    const std::string_view line = trim(text.substr(0, end), "\" ");
    const bool names_delimiter = line_ == 1 && line.size() > 4 && equals_ignore_case(line.substr(0, 4), "sep=") &&
                                 static_cast<uint8_t>(line[4]) < 0x80 && trim(line.substr(5), ",;\t").empty();
    if (!names_delimiter && line_ > options_.skip_lines.value_or(0)) break;
    if (names_delimiter && !options_.delimiter) options_.delimiter = line[4];
    position_ += bytes;
    ++line_;
  }
  for (size_t bytes = kCsvHeadBytes; !options_.delimiter; bytes *= 2) {
    const std::string_view head = unread().substr(0, bytes);
    const bool is_all = head.size() < bytes;
    if (is_all && !is_ended_) return false;
    if (!is_all && bytes < kRowBytesMax && count_csv_line_ends(head) < kCsvHeadLinesMin) continue;
    WEIR_TRY(options_.delimiter, detect_csv_delimiter(head, is_all, options_));
  }
  return true;
}

Result<void> CsvReader::check_text(std::string_view text) const {
  if (std::ranges::all_of(text, [](char c) { return c != '\0' && static_cast<uint8_t>(c) < 0x80; })) return {};
  if (text.contains('\0'))
    return invalid_csv("the row contains a zero byte; if the input is UTF-16, specify " + options_.spelled("encoding", "utf-16"));
  if (is_utf8(text)) return {};
  return invalid_csv("the row is not valid UTF-8; save the file as UTF-8, or specify its encoding, as in " +
                     options_.spelled("encoding", "windows-1252"));
}

// The rows before a decoding error are returned first, so that the error has its line.
Result<bool> CsvReader::next(CsvRow& row) {
  WEIR_TRY(const bool has_row, read_row(row));
  if (!has_row && decoder_error_) return fail(*decoder_error_);
  return has_row;
}

Result<bool> CsvReader::read_row(CsvRow& row) {
  if (!is_ended_ && unread().size() < wanted_bytes_) return false;
  if (!has_begun_) {
    WEIR_TRY(has_begun_, read_start());
  }
  const std::string_view text = unread();
  size_t bytes = 0;
  if (has_begun_ && !text.empty()) {
    WEIR_TRY(bytes, split_csv_row(text, *options_.delimiter, is_ended_, row.fields));
  }
  if ((bytes == 0 ? text.size() : bytes) > kRowBytesMax)
    return invalid_csv(fmt::format("the row is larger than {} MiB; a closing quote may be missing", kRowBytesMax >> 20));
  wanted_bytes_ = bytes == 0 && text.size() > kCsvHeadBytes ? std::min(2 * text.size(), kRowBytesMax + 1) : 0;
  if (bytes == 0) return false;
  for (const CsvField& field : row.fields) WEIR_CHECK(check_text(field.text));
  row.line = line_;
  line_ += count_csv_line_ends(text.substr(0, bytes));
  position_ += bytes;
  return true;
}

std::string csv_excerpt(std::string_view text) {
  constexpr size_t kShownBytesMax = 40;
  size_t bytes = 0;
  while (bytes < std::min(text.size(), kShownBytesMax)) bytes += first_character(text.substr(bytes)).bytes;
  return json_string(text.substr(0, bytes)) + (bytes < text.size() ? "..." : "");
}

}  // namespace weir::codec
