#include "weir/codec/csv_options.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/text.h"

namespace weir::codec {

Result<void> CsvOptions::set(std::string_view name, std::string_view value) {
  const auto invalid = [&](std::string_view expected) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("invalid {} \"{}\": expected {}", name, value, expected));
  };
  const std::string word = ascii_lower(value);
  if (name == "delimiter") {
    constexpr std::pair<std::string_view, char> kWords[] = {{"comma", ','}, {"semicolon", ';'}, {"tab", '\t'},
                                                            {"\\t", '\t'},  {"pipe", '|'},      {"none", kNoDelimiter}};
    delimiter.reset();
    if (value.size() == 1 && static_cast<uint8_t>(value[0]) < 0x80 && !std::string_view("\"\r\n").contains(value[0]))
      delimiter = value[0];
    for (const auto& [known, character] : kWords) {
      if (word == known) delimiter = character;
    }
    if (!delimiter) return invalid("comma, semicolon, tab, pipe, none or one ASCII character");
  } else if (name == "decimal") {
    if (word != "point" && word != "." && word != "comma" && word != ",") return invalid("point or comma");
    decimal_mark = word == "point" || word == "." ? '.' : ',';
  } else if (name == "date-order") {
    date_order = date_order_named(value);
    if (!date_order) return invalid("dmy or mdy");
  } else if (name == "encoding") {
    if (word == "utf-8" || word == "utf8" || word == "us-ascii")
      encoding = Encoding::kUtf8;
    else if (word.starts_with("utf-16"))
      encoding = word == "utf-16be" ? Encoding::kUtf16Big : Encoding::kUtf16;
    else if (word == "windows-1252" || word == "cp1252" || word == "iso-8859-1" || word == "latin1")
      encoding = Encoding::kWindows1252;
    else
      return invalid("utf-8, utf-16 or windows-1252; convert other encodings with iconv");
  } else if (name == "skip-lines") {
    skip_lines = parse_integer<uint64_t>(value);
    if (!skip_lines) return invalid("a number of lines");
  } else {
    WEIR_ASSERT(name == "columns" || name == "text-columns", name);
    std::vector<std::string>& names = name == "columns" ? columns : text_columns;
    for (size_t at = 0; at <= value.size();) {
      const size_t end = std::min(value.find(',', at), value.size());
      if (names.emplace_back(trim(value.substr(at, end - at))).empty()) return invalid("column names separated by commas");
      at = end + 1;
    }
  }
  return {};
}

std::string CsvOptions::spelled(std::string_view name, std::string_view value) const {
  return is_in_url ? fmt::format("{}={}", name, value) : fmt::format("--{} {}", name, value);
}

}  // namespace weir::codec
