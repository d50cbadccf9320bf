// Prints results to standard output in the selected format, and errors and warnings to standard error.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/shell/result_handler.h"
#include "weir/shell/table_text.h"

namespace weir::shell {

enum class Format : uint8_t {
  kTable,
  kExpanded,  // one column per line
  kTabs,      // tab-separated, like COPY's text format
  kCsv,       // comma-separated, with a header line
  kJson,      // one object per line
};
std::optional<Format> parse_format(std::string_view name);
inline constexpr const char* kFormatNames[] = {"table", "expanded", "tabs", "csv", "json"};

// Formats a row as kTabs, kCsv or kJson, including the newline.
std::string row_text(Format format, std::span<const Column> columns, std::span<const Cell> row);
std::string heading_text(Format format, std::span<const Column> columns);

class Printer final : public ResultHandler {
 public:
  explicit Printer(Format format) : format_(format) {}

  // Call before each query. `sql` is used to show error positions.
  void begin(std::string_view sql);
  // Returns whether an error was reported since begin().
  bool has_failed() const { return has_failed_; }
  void set_format(Format format) { format_ = format; }
  Format format() const { return format_; }
  void set_error_prefix(std::string prefix) { error_prefix_ = std::move(prefix); }

  void on_columns(std::vector<Column> columns) override;
  void on_row(std::span<const Cell> row) override;
  void on_idle() override;
  void on_command_complete(std::string_view tag) override;
  void on_message(const ServerMessage& message) override;

 private:
  bool is_human_readable() const { return format_ == Format::kTable || format_ == Format::kExpanded; }

  Format format_;
  std::string error_prefix_;  // such as "weir: shop.sql: "
  std::string_view sql_;
  bool has_failed_ = false;
  bool is_subscription_ = false;  // its rows are printed as they arrive
  std::vector<Column> columns_;
  std::optional<TableText> table_;
};

}  // namespace weir::shell
