// Reads numbers as spreadsheets write them. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace weir::codec {

// Converts `text` to a JSON number with the same digits: "1.234,50" with the decimal mark ',' is 1234.50. Thousands may be
// separated by the other mark, an apostrophe or a space.
//
// Returns nullopt for other text, and for identifiers that consist of digits: those with a leading zero or plus sign, integers of
// more than 15 digits, which many JSON parsers round, IPv4 addresses, and forms such as 12E3 and 612 345 678.
std::optional<std::string> csv_number(std::string_view text, char decimal_mark);

// Whether `text` looks like a number, a date or a time. Years do not, because they are common as column names.
bool looks_like_csv_value(std::string_view text);

}  // namespace weir::codec
