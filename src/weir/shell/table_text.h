// Formats result rows as a table that fits the terminal. If the table is too wide, the widest text columns are truncated; if that
// is not enough, it switches to expanded display. Numbers and single-column results are never truncated. Performs no I/O.
//
// Column widths are taken from the first rows, so a result of any length uses little memory and starts printing immediately.
#pragma once

#include <string>
#include <vector>

#include "weir/shell/result_handler.h"

namespace weir::shell {

struct TableStyle {
  size_t width = 0;  // terminal width; 0: no truncation
  bool is_expanded = false;
  bool has_colour = false;
};

class TableText {
 public:
  static constexpr size_t kRowsMeasured = 1000;
  static constexpr size_t kBytesMeasured = 4 << 20;

  TableText(std::vector<Column> columns, TableStyle style);

  // Returns the text that is ready to print; empty while the first rows are being measured.
  std::string add(std::span<const Cell> row);
  // Stops measuring if there is a row, and returns the text so far.
  std::string flush() { return has_begun_ || rows_ == 0 ? "" : begin(); }
  // Returns the remaining text and the row count.
  std::string end();

 private:
  struct DisplayCell {
    std::string text;
    size_t columns = 0;
    bool is_null = false;
  };
  static DisplayCell display_cell(const Cell& cell);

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
