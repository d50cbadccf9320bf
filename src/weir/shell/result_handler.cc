#include "weir/shell/result_handler.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/utf8.h"
#include "weir/command/text_width.h"
#include "weir/shell/statement_scan.h"

namespace weir::shell {
namespace {

constexpr int32_t kBooleanType = 16;
// int8, int2, int4, oid, float4, float8, money, numeric
constexpr int32_t kNumberTypes[] = {20, 21, 23, 26, 700, 701, 790, 1700};
constexpr int32_t kJsonTypes[] = {114, 3802};

constexpr size_t kBeforePlaceMax = 80;  // bytes of a long line shown before the error position

// Returns a line like "line 2: SELECT usr_id", and a caret under the character at `position`.
std::string place_of(std::string_view sql, size_t position) {
  size_t at = 0;
  for (size_t left = position - 1; left > 0 && at < sql.size(); --left) at += first_character(sql.substr(at)).bytes;
  size_t line = 1;
  size_t begin = 0;
  for (size_t i = 0; i < at; ++i) {
    if (!ends_line_at(sql, i)) continue;
    ++line;
    begin = i + 1;
  }
  while (at - begin > kBeforePlaceMax) begin += first_character(sql.substr(begin)).bytes;
  const size_t end = std::min(sql.find_first_of("\r\n", at), sql.size());
  const std::string before = fmt::format("line {}: {}", line, command::printable(sql.substr(begin, at - begin)));
  return fmt::format("{}{}\n{:{}}^", before, command::printable(sql.substr(at, end - at)), "", command::columns_of(before));
}

}  // namespace

ColumnKind kind_of(const Column& column) {
  if (std::ranges::contains(kNumberTypes, column.type)) return ColumnKind::kNumber;
  if (std::ranges::contains(kJsonTypes, column.type)) return ColumnKind::kJson;
  return column.type == kBooleanType ? ColumnKind::kBoolean : ColumnKind::kText;
}

std::string format_message(const ServerMessage& message, std::string_view sql) {
  return postgres::describe(message, message.position > 0 ? place_of(sql, message.position) : "");
}

}  // namespace weir::shell
