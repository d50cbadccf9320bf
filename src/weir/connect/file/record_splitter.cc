#include "weir/connect/file/record_splitter.h"

#include <algorithm>

#include <re2/re2.h>

#include "weir/base/abbreviated_message.h"
#include "weir/base/assert.h"
#include "weir/base/regex_size.h"

namespace weir::connect {
namespace {

// A quote within an unquoted field is an ordinary character.
size_t first_csv_record_bytes(std::string_view text, char delimiter) {
  bool is_quoted = false;
  bool may_open = true;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"' && may_open) {
      is_quoted = !is_quoted;
    } else if (!is_quoted) {
      if (text[i] == '\n') return i + 1;
      may_open = text[i] == delimiter || (may_open && text[i] == ' ');
    }
  }
  return 0;
}

// A document that was cut off ends where the text cannot continue it, so that it does not take the later ones with it. One that
// was cut off before a value has taken the next document for that value, so it ends before its first later line that starts with
// "{".
size_t first_json_record_bytes(std::string_view text) {
  int64_t depth = 0;
  bool is_in_string = false;
  bool is_escaped = false;
  bool expects_value = true;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\n') {
      if (depth <= 0) return i + 1;
      if (is_in_string || (!expects_value && text.substr(i + 1).starts_with('{')))
        return std::min(i, text.substr(0, i).find("\n{")) + 1;
    } else if (is_in_string) {
      is_in_string = is_escaped || c != '"';
      is_escaped = !is_escaped && c == '\\';
    } else if (c != ' ' && c != '\t' && c != '\r') {
      is_in_string = c == '"';
      expects_value = c == ',' || c == ':' || c == '[';
      if (c == '{' || c == '[') ++depth;
      if (c == '}' || c == ']') --depth;
    }
  }
  return 0;
}

}  // namespace

Result<RecordSplitter> RecordSplitter::starting_at(const std::string& pattern) {
  if (is_regex_too_large(pattern)) return fail(ErrorCode::kInvalidArgument, kRegexTooLarge);
  RecordSplitter splitter(Mode::kPattern);
  splitter.start_ = std::make_shared<const re2::RE2>(pattern, re2::RE2::Quiet);
  if (!splitter.start_->ok())
    return fail(ErrorCode::kInvalidArgument, abbreviated_message("invalid regular expression: " + splitter.start_->error()));
  return splitter;
}

bool RecordSplitter::starts_record(std::string_view text) const {
  WEIR_ASSERT(start_ != nullptr);
  std::string_view line = text.substr(0, text.find('\n'));
  if (line.ends_with('\r')) line.remove_suffix(1);
  return re2::RE2::PartialMatch({line.data(), line.size()}, *start_);
}

size_t RecordSplitter::first_record_bytes(std::string_view text) const {
  if (mode_ == Mode::kCsv) return first_csv_record_bytes(text, delimiter_);
  if (mode_ == Mode::kJson) return first_json_record_bytes(text);
  size_t end = text.find('\n') + 1;
  while (mode_ == Mode::kPattern && end > 0) {
    const size_t next = text.find('\n', end) + 1;
    if (next > 0 && starts_record(text.substr(end, next - end))) break;
    end = next;
  }
  return end;
}

}  // namespace weir::connect
