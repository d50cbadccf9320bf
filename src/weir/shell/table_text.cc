#include "weir/shell/table_text.h"

#include <algorithm>
#include <numeric>

#include <fmt/format.h>

#include "weir/command/text_width.h"

namespace weir::shell {
namespace {

using command::columns_of;
using command::cut_columns;

constexpr size_t kCutMin = 8;  // minimum width of a truncated column
constexpr std::string_view kNull = "NULL";

std::string blanks(size_t count) { return std::string(count, ' '); }
std::string dashes(size_t count) { return std::string(count, '-'); }

}  // namespace

TableText::TableText(std::vector<Column> columns, TableStyle style) : style_(style) {
  for (const Column& column : columns) {
    headings_.push_back(display_cell(column.name));
    is_number_.push_back(kind_of(column) == ColumnKind::kNumber);
  }
}

TableText::DisplayCell TableText::display_cell(const Cell& cell) {
  if (!cell) return {.text = std::string(kNull), .columns = kNull.size(), .is_null = true};
  DisplayCell one{.text = command::printable(*cell)};
  one.columns = columns_of(one.text);
  return one;
}

std::string TableText::add(std::span<const Cell> row) {
  ++rows_;
  std::vector<DisplayCell> cells;
  for (const Cell& cell : row) {
    cells.push_back(display_cell(cell));
    bytes_measured_ += cells.back().text.size();
  }
  if (has_begun_) return text_of(cells);
  measured_.push_back(std::move(cells));
  const bool is_enough = measured_.size() >= kRowsMeasured || bytes_measured_ >= kBytesMeasured;
  return is_enough ? begin() : "";
}

std::string TableText::end() {
  const std::string text = has_begun_ ? "" : begin();
  return text + fmt::format("({} row{})\n", rows_, rows_ == 1 ? "" : "s");
}

// Returns the header and the measured rows.
std::string TableText::begin() {
  has_begun_ = true;
  choose_widths();
  std::string text;
  if (!style_.is_expanded) {
    text = line_of(headings_, true);
    for (size_t i = 0; i < widths_.size(); ++i) text += (i > 0 ? "+" : "") + dashes(widths_[i] + 2);
    text += "\n";
  }
  size_t number = rows_ - measured_.size();
  for (const std::vector<DisplayCell>& row : measured_) {
    rows_ = ++number;  // expanded display shows the row number
    text += text_of(row);
  }
  measured_.clear();
  return text;
}

void TableText::choose_widths() {
  const size_t count = headings_.size();
  std::vector<size_t> values(count, 0);
  for (const std::vector<DisplayCell>& row : measured_) {
    for (size_t i = 0; i < count; ++i) values[i] = std::max(values[i], row[i].columns);
  }
  widths_.resize(count);
  for (size_t i = 0; i < count; ++i) widths_[i] = std::max(values[i], headings_[i].columns);
  if (style_.width == 0 || style_.is_expanded || count <= 1) return;

  std::vector<size_t> least(count);
  for (size_t i = 0; i < count; ++i) {
    widths_[i] = std::min(widths_[i], std::max(style_.width, is_number_[i] ? values[i] : 0));
    least[i] = std::max(is_number_[i] ? values[i] : 0, std::min(widths_[i], kCutMin));
  }
  const auto total = [&](const std::vector<size_t>& widths) {
    return std::accumulate(widths.begin(), widths.end(), size_t{0}) + 3 * count - 1;
  };
  if (total(least) > style_.width) {
    style_.is_expanded = true;
    return;
  }
  for (size_t left = total(widths_); left > style_.width; --left) {
    size_t widest = count;
    for (size_t i = 0; i < count; ++i) {
      if (widths_[i] > least[i] && (widest == count || widths_[i] > widths_[widest])) widest = i;
    }
    --widths_[widest];
  }
}

std::string TableText::null_text() const {
  return style_.has_colour ? fmt::format("\x1b[2m{}\x1b[0m", kNull) : std::string(kNull);
}

std::string TableText::line_of(const std::vector<DisplayCell>& row, bool is_heading) const {
  const bool may_cut = style_.width > 0 && row.size() > 1;
  std::string line;
  for (size_t i = 0; i < row.size(); ++i) {
    const DisplayCell& cell = row[i];
    // A number wider than its column is not truncated.
    const bool is_cut = may_cut && cell.columns > widths_[i] && (is_heading || !is_number_[i]);
    const std::string text = cell.is_null ? null_text() : is_cut ? cut_columns(cell.text, widths_[i]) : cell.text;
    const size_t taken = is_cut ? columns_of(text) : cell.columns;
    const std::string padding = blanks(widths_[i] - std::min(taken, widths_[i]));
    line += i > 0 ? " | " : " ";
    line += is_number_[i] ? padding + text : text + padding;
  }
  line.erase(line.find_last_not_of(' ') + 1);
  return line + "\n";
}

std::string TableText::record_of(const std::vector<DisplayCell>& row) {
  size_t names = 0;
  for (const DisplayCell& heading : headings_) names = std::max(names, heading.columns);
  const std::string title = fmt::format("-[ RECORD {} ]", rows_);
  std::string text = title + dashes(std::max(names + 3, title.size() + 2) - title.size()) + "\n";
  for (size_t i = 0; i < row.size(); ++i) {
    const std::string value = row[i].is_null ? null_text() : row[i].text;
    text += fmt::format("{}{} | {}\n", headings_[i].text, blanks(names - headings_[i].columns), value);
  }
  return text;
}

}  // namespace weir::shell
