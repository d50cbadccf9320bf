#include "weir/intake/record_splitter.h"

#include <array>

#include <fmt/format.h>

#include "weir/base/text_file.h"
#include "weir/intake/json_scan.h"

namespace weir::intake {
namespace {

bool is_space(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }

// The position of the next byte that matters inside a string or a bracket, or the size of `text`.
size_t find_structural(std::string_view text, size_t at) {
  static constexpr std::array<bool, 256> kIsStructural = [] {
    std::array<bool, 256> table{};
    for (const char c : std::string_view("\"\\{}[]\n")) table[static_cast<uint8_t>(c)] = true;
    return table;
  }();
  while (at < text.size() && !kIsStructural[static_cast<uint8_t>(text[at])]) ++at;
  return at;
}

}  // namespace

void RecordSplitter::add(std::string_view chunk) {
  buffer_.erase(0, position_);
  scan_ -= position_;
  position_ = 0;
  buffer_.append(chunk);
}

void RecordSplitter::skip_space() {
  for (; position_ < buffer_.size() && is_space(buffer_[position_]); ++position_) line_ += buffer_[position_] == '\n' ? 1 : 0;
  scan_ = position_;
}

// Returns false until enough bytes have arrived to detect a byte order mark.
Result<bool> RecordSplitter::skip_byte_order_mark() {
  constexpr size_t kMarkBytesMax = 4;
  if (is_bom_skipped_) return true;
  if (buffer_.size() < kMarkBytesMax && !is_ended_) return false;
  is_bom_skipped_ = true;
  const Result<std::string_view> text = text_of_first_piece(buffer_);
  if (!text) return fail(ErrorCode::kInvalidArgument, text.error().message());
  position_ = scan_ = buffer_.size() - text->size();
  return true;
}

Result<bool> RecordSplitter::skip_to_value() {
  WEIR_TRY(const bool is_passed, skip_byte_order_mark());
  if (!is_passed) return false;
  if (scan_ > position_) return true;  // inside a value
  line_ += std::exchange(lines_in_value_, 0);
  for (;;) {
    skip_space();
    if (position_ == buffer_.size()) {
      const bool is_whole = state_ == State::kStart || state_ == State::kValues || state_ == State::kAfterArray;
      if (is_ended_ && !is_whole) return fail(ErrorCode::kInvalidArgument, "unterminated array: expected \"]\"");
      return false;
    }
    const char c = buffer_[position_];
    if (state_ == State::kStart) {
      state_ = c == '[' ? State::kFirstItem : State::kValues;
      if (c != '[') return true;
    } else if (state_ == State::kFirstItem) {
      if (c != ']') return true;
      state_ = State::kAfterArray;
    } else if (state_ == State::kAfterItem) {
      if (c != ',' && c != ']') return fail(ErrorCode::kInvalidArgument, "expected \",\" or \"]\" after an array element");
      state_ = c == ',' ? State::kItem : State::kAfterArray;
    } else if (state_ == State::kAfterArray) {
      return fail(ErrorCode::kInvalidArgument, "unexpected content after the array");
    } else {
      return true;
    }
    ++position_;
  }
}

bool RecordSplitter::scan_to_value_end() {
  for (; scan_ < buffer_.size(); ++scan_) {
    if (in_string_ ? !is_escaped_ : depth_ > 0) scan_ = find_structural(buffer_, scan_);
    if (scan_ == buffer_.size()) break;
    const char c = buffer_[scan_];
    if (in_string_) {
      if (is_escaped_)
        is_escaped_ = false;
      else if (c == '\\')
        is_escaped_ = true;
      else if (c == '"')
        in_string_ = false;
      if (!in_string_ && depth_ == 0) return ++scan_, true;
    } else if (c == '"') {
      in_string_ = true;
    } else if (c == '{' || c == '[') {
      ++depth_;
    } else if (c == '}' || c == ']') {
      if (depth_ > 0) --depth_;
      // An unmatched bracket ends the scalar before it. On its own it becomes an invalid record.
      else if (scan_ > position_)
        return true;
      if (depth_ == 0) return ++scan_, true;
    } else if (depth_ == 0 && (is_space(c) || c == ',')) {
      if (scan_ == position_) ++scan_;
      return true;
    }
    if (c == '\n') ++lines_in_value_;
  }
  return is_ended_ && depth_ == 0 && !in_string_;
}

Result<std::optional<std::string_view>> RecordSplitter::next() {
  WEIR_TRY(const bool is_at_value, skip_to_value());
  if (!is_at_value) return std::nullopt;
  const bool is_whole = scan_to_value_end();
  const std::string_view value = std::string_view(buffer_).substr(position_, scan_ - position_);
  if (!is_whole && value.size() <= record_bytes_max_ && !is_ended_) return std::nullopt;
  // A missing bracket or quote swallows the rest of the body. Report where the syntax first went wrong.
  if (!is_whole && (is_ended_ || !is_json_prefix(value))) WEIR_CHECK(check_json(value));
  if (value.size() > record_bytes_max_) {
    return fail(ErrorCode::kMessageTooLarge, fmt::format("the record is larger than {} bytes", record_bytes_max_));
  }
  position_ = scan_;
  depth_ = 0;
  in_string_ = is_escaped_ = false;
  if (state_ != State::kValues) state_ = State::kAfterItem;
  return value;
}

}  // namespace weir::intake
