// The options that override what is detected in a CSV file. Their names are the same on the command line and in a URL.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/text_decoder.h"
#include "weir/codec/csv_date.h"

namespace weir::codec {

struct CsvOptions {
  static constexpr char kNoDelimiter = '\n';  // each line is one field
  static constexpr std::string_view kNames[] = {"delimiter",  "decimal", "date-order",  "encoding",
                                                "skip-lines", "columns", "text-columns"};

  std::optional<char> delimiter;
  std::optional<char> decimal_mark;
  std::optional<DateOrder> date_order;
  Encoding encoding = Encoding::kUtf8;  // a byte order mark takes precedence
  std::optional<uint64_t> skip_lines;   // if set, the next row is the header
  std::vector<std::string> columns;     // if set, there is no header
  std::vector<std::string> text_columns;
  bool is_in_url = false;  // how messages spell an option

  // Sets one of kNames. Errors: kInvalidArgument, with the supported values.
  Result<void> set(std::string_view name, std::string_view value);
  // "--name value" or "name=value".
  std::string spelled(std::string_view name, std::string_view value) const;
};

}  // namespace weir::codec
