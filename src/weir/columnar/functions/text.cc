// String functions. Positions and lengths count characters, not bytes.
#include <algorithm>
#include <bit>
#include <cstring>

#include "weir/columnar/functions/characters.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/md5.h"
#include "weir/columnar/functions/substrings.h"
#include "weir/columnar/functions/text_search.h"
#include "weir/columnar/json/json_scan.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

void join_texts(std::string_view a, std::string_view b, std::string& out) {
  out += a;
  out += b;
}

// A change of case keeps the lengths of ASCII strings, so a whole column is converted at once, unless few rows are selected.
template <void (*append)(std::string_view, std::string&)>
void change_case(Frame& frame) {
  constexpr size_t kSparseRatio = 16;
  const Column& from = frame.arguments[0].column();
  const ValueLimit limit = value_limit();
  const bool is_sparse = frame.selected != nullptr && frame.selected->size() * kSparseRatio < from.rows;
  if (is_sparse || from.heap.size() > std::min(limit.value_bytes, limit.batch_bytes) || !is_all_ascii(from.heap))
    return each<append>(frame);
  append(from.heap, frame.result.heap);
  frame.result.ends = from.ends;
}

int32_t text_length(std::string_view text) { return static_cast<int32_t>(count_characters(text)); }
int32_t text_bytes(std::string_view text) { return static_cast<int32_t>(text.size()); }

// Appends `count` characters from the 1-based position `start`, which may be less than 1.
void part_of(std::string_view text, int64_t start, int64_t count, std::string& out) {
  const int64_t end = start + count;
  start = std::max<int64_t>(start, 1);
  if (end <= start) return;
  const size_t begin = char_offset(text, static_cast<size_t>(start - 1));
  const std::string_view rest = text.substr(begin);
  out += rest.substr(0, char_offset(rest, static_cast<size_t>(end - start)));
}
void substring_from(std::string_view text, int32_t start, std::string& out) { part_of(text, start, int64_t{1} << 40, out); }
void substring_of(std::string_view text, int32_t start, int32_t count, std::string& out, Row& row) {
  if (count < 0) return row.fail(SqlState::kSubstringError, "negative substring length not allowed");
  part_of(text, start, count, out);
}

// A negative count means all but that many characters.
void left_of(std::string_view text, int32_t count, std::string& out) {
  const int64_t kept = count >= 0 ? count : static_cast<int64_t>(count_characters(text)) + count;
  part_of(text, 1, kept, out);
}
void right_of(std::string_view text, int32_t count, std::string& out) {
  const auto length = static_cast<int64_t>(count_characters(text));
  const int64_t kept = count >= 0 ? std::min<int64_t>(count, length) : length + count;
  part_of(text, length - kept + 1, kept, out);
}

void replace_in(std::string_view text, std::string_view from, std::string_view to, std::string& out, Row& row) {
  size_t at = 0;
  for (size_t found; !from.empty() && (found = find_part(text, from, at)) != std::string_view::npos; at = found + from.size()) {
    if (to.size() > from.size() && !(row.check_result_size(found - at + to.size()) && row.charge(to.size()))) return;
    out += text.substr(at, found - at);
    if (!to.empty()) out += to;
  }
  out += text.substr(at);
}

// The caller has checked the size limit.
void append_copies(std::string_view text, size_t times, std::string& out) {
  if (text.empty() || times == 0) return;
  const size_t begin = out.size();
  const size_t end = begin + text.size() * times;
  if (end > out.capacity()) out.reserve(end);
  out += text;
  while (out.size() < end) out.append(out, begin, std::min(out.size() - begin, end - out.size()));
}

void repeat_text(std::string_view text, int32_t times, std::string& out, Row& row) {
  const size_t bytes = text.size() * static_cast<size_t>(std::max(times, 0));
  if (times > 0 && row.check_result_size(bytes) && row.charge(bytes)) append_copies(text, static_cast<size_t>(times), out);
}

// Field `number`, from 1, for a delimiter of one byte. Fields are usually short, so this compares eight bytes at a time instead
// of starting a search for each.
std::string_view field_between(std::string_view text, char delimiter, int64_t number) {
  constexpr uint64_t kLowBits = 0x7F7F7F7F7F7F7F7F;
  const uint64_t delimiters = uint64_t{0x0101010101010101} * static_cast<unsigned char>(delimiter);
  size_t begin = 0;
  for (size_t at = 0; at < text.size(); at += sizeof(uint64_t)) {
    uint64_t word = ~delimiters;
    if (text.size() - at >= sizeof word)
      std::memcpy(&word, text.data() + at, sizeof word);
    else
      std::memcpy(&word, text.data() + at, text.size() - at);
    word ^= delimiters;
    for (uint64_t found = ~(((word & kLowBits) + kLowBits) | word | kLowBits); found != 0; found &= found - 1) {
      const size_t end = at + static_cast<size_t>(std::countr_zero(found)) / 8;
      if (--number == 0) return text.substr(begin, end - begin);
      begin = end + 1;
    }
  }
  return number == 1 ? text.substr(begin) : std::string_view();
}

// Field `number` counts from 1, or from -1 at the end.
void split_part(std::string_view text, std::string_view delimiter, int32_t number, std::string& out, Row& row) {
  if (number == 0) return row.fail(SqlState::kInvalidParameterValue, "field position must not be zero");
  int64_t wanted = number;
  if (delimiter.empty()) {
    if (number == 1 || number == -1) out += text;
    return;
  }
  if (number < 0) {
    int64_t parts = 1;
    for (size_t at = find_part(text, delimiter); at != std::string_view::npos;
         at = find_part(text, delimiter, at + delimiter.size()))
      ++parts;
    wanted += parts + 1;
    if (wanted < 1) return;
  }
  if (delimiter.size() == 1) {
    out += field_between(text, delimiter.front(), wanted);
    return;
  }
  size_t begin = 0;
  for (; wanted > 1; --wanted) {
    const size_t found = find_part(text, delimiter, begin);
    if (found == std::string_view::npos) return;
    begin = found + delimiter.size();
  }
  out += text.substr(begin, find_part(text, delimiter, begin) - begin);
}

// The same as field_between() for padded text. A field that ends within 64 bytes needs no branch that depends on the text.
inline std::string_view padded_field_between(std::string_view text, char delimiter, int32_t number) {
  constexpr size_t kMaskBytes = 64;
  uint64_t ends = 0;
  for (size_t at = 0; at < kMaskBytes; at += detail::kBlockBytes)
    ends |= uint64_t{detail::marked_bits(detail::load_block(text.data() + at) == static_cast<unsigned char>(delimiter))} << at;
  const uint64_t text_end = uint64_t{text.size() < kMaskBytes} << (text.size() % kMaskBytes);
  ends = (ends & (text_end - 1)) | text_end;
  int begin = 0;
  for (int32_t field = 1; field < number && ends != 0; ++field, ends &= ends - 1) begin = std::countr_zero(ends) + 1;
  if (ends == 0) return field_between(text, delimiter, number);
  return {text.data() + begin, text.data() + std::countr_zero(ends)};
}

void split_part_of_column(Frame& frame) {
  const Operand& delimiters = frame.arguments[1];
  const Operand& numbers = frame.arguments[2];
  if (!delimiters.is_constant() || !numbers.is_constant() || !is_input_within_limit(frame)) return each<split_part>(frame);
  const auto delimiter = delimiters.get<std::string_view>(0);
  const auto number = numbers.get<int32_t>(0);
  if (delimiter.size() != 1 || number < 1) return each<split_part>(frame);
  const Column& from = frame.arguments[0].column();
  write_substrings(frame, [&](uint32_t row) {
    const std::string_view text = from.text(row);
    return is_padded_within(text, from.heap) ? padded_field_between(text, delimiter.front(), number)
                                             : field_between(text, delimiter.front(), number);
  });
}

int32_t find_text(std::string_view text, std::string_view part) {
  const size_t at = find_part(text, part);
  return at == std::string_view::npos ? 0 : static_cast<int32_t>(count_characters(text.substr(0, at))) + 1;
}
bool text_starts_with(std::string_view text, std::string_view begin) { return text.starts_with(begin); }

// Removes the characters in `set` from the chosen ends.
template <bool left, bool right>
struct TrimSet {
  void operator()(std::string_view text, std::string_view set, std::string& out) {
    set_.assign(set, {});
    size_t begin = 0, end = 0, at = 0;
    while (left && begin < text.size() && set_.find(text.substr(begin, char_length_at(text, begin)))) {
      begin += char_length_at(text, begin);
    }
    for (at = begin, end = begin; at < text.size();) {
      const std::string_view character = text.substr(at, char_length_at(text, at));
      at += character.size();
      if (!right || !set_.find(character)) end = at;
    }
    out += text.substr(begin, end - begin);
  }
  CharacterMap set_;
};
template <bool left, bool right>
void trim_spaces(std::string_view text, std::string& out) {
  const size_t begin = left ? std::min(text.find_first_not_of(' '), text.size()) : 0;
  const size_t last = right ? text.find_last_not_of(' ') : text.size() - 1;
  if (last != std::string_view::npos && last + 1 > begin) out += text.substr(begin, last + 1 - begin);
}

// Pads one side to `length` characters, or truncates to that length.
template <bool left>
void pad_text(std::string_view text, int32_t length, std::string_view fill, std::string& out, Row& row) {
  const int64_t missing = length - static_cast<int64_t>(count_characters(text));
  if (!left) part_of(text, 1, std::max(length, 0), out);
  if (missing > 0 && !fill.empty()) {
    const size_t fill_characters = count_characters(fill);
    const size_t times = static_cast<size_t>(missing) / fill_characters;
    const std::string_view rest = fill.substr(0, char_offset(fill, static_cast<size_t>(missing) % fill_characters));
    if (!row.check_result_size(fill.size() * times + rest.size()) || !row.charge(fill.size() * times)) return;
    append_copies(fill, times, out);
    out += rest;
  }
  if (left) part_of(text, 1, std::max(length, 0), out);
}
template <bool left>
void pad_with_spaces(std::string_view text, int32_t length, std::string& out, Row& row) {
  pad_text<left>(text, length, " ", out, row);
}

void reverse_text(std::string_view text, std::string& out) {
  size_t end = out.size() + text.size();
  out.resize(end);
  for (size_t at = 0; at < text.size();) {
    const std::string_view character = text.substr(at, char_length_at(text, at));
    end -= character.size();
    character.copy(out.data() + end, character.size());
    at += character.size();
  }
}

int32_t code_of(std::string_view text) {
  return text.empty() ? 0 : static_cast<int32_t>(decode_character(text.substr(0, char_length_at(text, 0))));
}
void character_of(int32_t code, std::string& out, Row& row) {
  if (code == 0) return row.fail(SqlState::kProgramLimitExceeded, "null character not permitted");
  if (code < 0) return row.fail(SqlState::kInvalidParameterValue, "character number must be positive");
  if (!append_character(static_cast<uint32_t>(code), out))
    row.fail(SqlState::kProgramLimitExceeded, "requested character not valid for encoding: " + std::to_string(code));
}

constexpr Function kTextFunctions[] = {
    {"||", {kText, kText}, kText, each<join_texts>},
    {"lower", {kText}, kText, change_case<append_lower>},
    {"upper", {kText}, kText, change_case<append_upper>},
    {.name = "initcap",
     .parameters = {kText},
     .result = kText,
     .kernel = each<append_initcap>,
     .plan_name = "initcap_v2",
     .revision = 2},
    {"length", {kText}, kInteger, each<text_length>, false},
    {"char_length", {kText}, kInteger, each<text_length>, false},
    {"character_length", {kText}, kInteger, each<text_length>, false},
    {"octet_length", {kText}, kInteger, each<text_bytes>, false},
    {"substring", {kText, kInteger}, kText, each<substring_from>},
    {"substring", {kText, kInteger, kInteger}, kText, each<substring_of>},
    {"substr", {kText, kInteger}, kText, each<substring_from>},
    {"substr", {kText, kInteger, kInteger}, kText, each<substring_of>},
    {"left", {kText, kInteger}, kText, each<left_of>},
    {"right", {kText, kInteger}, kText, each<right_of>},
    {"replace", {kText, kText, kText}, kText, each<replace_in>},
    {"repeat", {kText, kInteger}, kText, each<repeat_text>},
    {"split_part", {kText, kText, kInteger}, kText, split_part_of_column},
    {"strpos", {kText, kText}, kInteger, each<find_text>},
    {"position", {kText, kText}, kInteger, each<find_text>},
    {"starts_with", {kText, kText}, kBoolean, each<text_starts_with>, false},
    {"^@", {kText, kText}, kBoolean, each<text_starts_with>, false},
    {"trim", {kText}, kText, each<trim_spaces<true, true>>},
    {"trim", {kText, kText}, kText, each_with<TrimSet<true, true>>},
    {"btrim", {kText}, kText, each<trim_spaces<true, true>>},
    {"btrim", {kText, kText}, kText, each_with<TrimSet<true, true>>},
    {"ltrim", {kText}, kText, each<trim_spaces<true, false>>},
    {"ltrim", {kText, kText}, kText, each_with<TrimSet<true, false>>},
    {"rtrim", {kText}, kText, each<trim_spaces<false, true>>},
    {"rtrim", {kText, kText}, kText, each_with<TrimSet<false, true>>},
    {"lpad", {kText, kInteger}, kText, each<pad_with_spaces<true>>},
    {"lpad", {kText, kInteger, kText}, kText, each<pad_text<true>>},
    {"rpad", {kText, kInteger}, kText, each<pad_with_spaces<false>>},
    {"rpad", {kText, kInteger, kText}, kText, each<pad_text<false>>},
    {"reverse", {kText}, kText, each<reverse_text>},
    {"md5", {kText}, kText, each<append_md5>},
    {"ascii", {kText}, kInteger, each<code_of>, false},
    {"chr", {kInteger}, kText, each<character_of>},
};

constexpr Function kInitcapV1 = {"initcap", {kText}, kText, each<append_initcap_v1>};

}  // namespace

const Function& initcap_v1_function() { return kInitcapV1; }

std::span<const Function> text_functions() { return kTextFunctions; }

}  // namespace weir::columnar
