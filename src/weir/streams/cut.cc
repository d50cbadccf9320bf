#include "weir/streams/cut.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/base/topic_name.h"
#include "weir/codec/percent.h"
#include "weir/streams/plan.h"

namespace weir::streams {
namespace {

constexpr size_t kColumnDigestChars = 5;
constexpr char kVersionWarningMark = '\x1e';
constexpr int64_t kCutIntegerMax = INT64_MAX / 2;  // leaves room for arithmetic

std::string column_digest(const columnar::Field& column) {
  const uint32_t hash = crc32c(as_bytes(column.name + '\0' + columnar::name_of(column.type)));
  std::string bytes;
  for (int shift = 0; shift < 32; shift += 8) bytes += static_cast<char>(hash >> shift);
  return base64url_encode(as_bytes(bytes)).substr(0, kColumnDigestChars);
}

std::optional<int64_t> parse_cut_integer(std::string_view text, int64_t min = 0) {
  return parse_integer<int64_t>(text, {.min = min, .max = kCutIntegerMax});
}

std::string packed_warnings(const TableCut& table) {
  std::string text = table.warning;
  for (const VersionWarning& one : table.version_warnings) text += kVersionWarningMark + one.columns.text + ' ' + one.text;
  return text;
}

std::optional<TableCut> parse_table_cut(std::string_view text) {
  TableCut table;
  table.topic = take_part(text, ' ');
  const std::optional<Uuid> id = Uuid::parse(take_part(text, ' '));
  for (std::string_view ends = take_part(text, ' '); !ends.empty();) {
    const std::optional<int64_t> end = parse_cut_integer(take_part(ends, ','));
    if (!end) return std::nullopt;
    table.ends.emplace_back(*end);
  }
  const std::string_view has_all_rows = take_part(text, ' ');
  const std::string_view columns = take_part(text, ' ');
  std::optional<std::string> warning = codec::percent_decoded(take_part(text, ' '));
  if (!is_topic_name(table.topic) || !id || (has_all_rows != "0" && has_all_rows != "1") || !warning) return std::nullopt;
  if (columns.size() % kColumnDigestChars != 0 || !std::ranges::all_of(columns, is_topic_name_char)) return std::nullopt;
  table.topic_id = *id;
  table.has_all_rows = has_all_rows == "1";
  table.complete_columns.text = columns;
  table.warning = std::move(*warning);
  // A name or a quoted error may contain the mark too. Without a space after it, it stays in the text, so that no byte changes.
  for (size_t mark = table.warning.rfind(kVersionWarningMark); table.warning.find(' ', mark) != std::string::npos;
       mark = table.warning.rfind(kVersionWarningMark)) {
    std::string_view part = std::string_view(table.warning).substr(mark + 1);
    const ColumnDigests affected{std::string(take_part(part, ' '))};
    table.version_warnings.insert(table.version_warnings.begin(), {affected, std::string(part)});
    table.warning.resize(mark);
  }
  return table;
}

std::optional<Cut> parse_cut_text(std::string_view text) {
  std::string_view head = take_part(text, ';');
  const std::optional<int64_t> number = parse_cut_integer(take_part(head, ' '));
  const std::optional<int64_t> marked = parse_cut_integer(take_part(head, ' '));
  const std::optional<int64_t> time = parse_cut_integer(take_part(head, ' '), kNoTimestamp);
  if (!number || !marked || !time) return std::nullopt;
  Cut cut{.number = *number, .marked = *marked, .time = *time, .tables = {}};
  while (!text.empty()) {
    std::optional<TableCut> table = parse_table_cut(take_part(text, ';'));
    if (!table) return std::nullopt;
    cut.tables.push_back(std::move(*table));
  }
  return cut;
}

}  // namespace

void ColumnDigests::add(const columnar::Field& column) { text += column_digest(column); }

bool ColumnDigests::contains(const columnar::Field& column) const {
  const std::string digest = column_digest(column);
  for (size_t at = 0; at < text.size(); at += kColumnDigestChars) {
    if (text.compare(at, kColumnDigestChars, digest) == 0) return true;
  }
  return false;
}

bool TableCut::is_complete(const columnar::Field& column) const {
  return has_all_rows && (complete_columns.contains(column) || std::ranges::contains(source_schema({})->fields, column));
}

std::string cut_text(const Cut& cut) {
  std::string text = fmt::format("{} {} {}", cut.number, cut.marked, cut.time);
  for (const TableCut& table : cut.tables) {
    text += fmt::format(";{} {} ", table.topic, table.topic_id);
    for (size_t i = 0; i < table.ends.size(); ++i) text += fmt::format("{}{}", i == 0 ? "" : ",", table.ends[i].value());
    text += fmt::format(" {:d} {} {}", table.has_all_rows, table.complete_columns.text,
                        codec::percent_encoded(packed_warnings(table)));
  }
  return text;
}

std::optional<std::string_view> find_cut_text(std::string_view checkpoint) {
  constexpr std::string_view kLabel = R"("cut":")";
  std::string_view line = take_part(checkpoint, '\n');
  const size_t label = line.find(kLabel);
  if (label == std::string_view::npos) return std::nullopt;
  line.remove_prefix(label + kLabel.size());
  const size_t end = line.find('"');
  return line.substr(0, end == std::string_view::npos ? 0 : end);
}

Result<std::optional<Cut>> cut_of_checkpoint(std::string_view checkpoint) {
  const std::optional<std::string_view> text = find_cut_text(checkpoint);
  std::optional<Cut> cut = text ? parse_cut_text(*text) : std::nullopt;
  if (!checkpoint.starts_with('{') || (text && !cut))
    return fail(ErrorCode::kMalformedFile, "the checkpoint of the source is damaged; drop the source and create it again");
  return cut;
}

}  // namespace weir::streams
