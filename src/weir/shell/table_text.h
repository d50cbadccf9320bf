// Rows of an answer as a table that fits the terminal: columns as wide as their values, the widest of text cut when there is no
// room, and one column a line where even that is too narrow. Numbers are never cut, nor is the only column of a table. Pure.
//
// Widths are told from the first rows, so that a result of any length takes little memory and begins to show at once.
#pragma once

#include <string>
#include <vector>

#include "weir/shell/result_handler.h"

namespace weir::shell {

struct TableStyle {
  size_t width = 0;  // of the terminal; 0: nothing is cut
  bool is_expanded = false;
  bool has_colour = false;
};

class TableText {
 public:
  static constexpr size_t kRowsMeasured = 1000;
  static constexpr size_t kBytesMeasured = 4 << 20;

  TableText(std::vector<Column> columns, TableStyle style);

  // What can be shown from here on; empty while rows are measured.
  std::string add(std::span<const Cell> row);
  // What is left, and how many rows there were.
  std::string end();

 private:
  struct DisplayCell {
    std::string text;
    size_t columns = 0;
    bool is_null = false;
  };
  static DisplayCell shown(const Cell& cell);

  std::string begin();
  void choose_widths();
  std::string line_of(const std::vector<DisplayCell>& row, bool is_heading) const;
  std::string record_of(const std::vector<DisplayCell>& row);
  std::string text_of(const std::vector<DisplayCell>& row) { return style_.is_expanded ? record_of(row) : line_of(row, false); }
  std::string null_text() const;

  std::vector<DisplayCell> headings_;
  std::vector<bool> is_number_;
  TableStyle style_;
  std::vector<std::vector<DisplayCell>> measured_;
  size_t bytes_measured_ = 0;
  std::vector<size_t> widths_;
  bool has_begun_ = false;
  size_t rows_ = 0;
};

}  // namespace weir::shell
