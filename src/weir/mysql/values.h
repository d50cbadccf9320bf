// Reads the values of row events, as the text that a query returns for them. Pure.
//
// Format: "Binlog Event" and the file json_binary.h in MySQL's source documentation.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/mysql/wire.h"

namespace weir::mysql {

// The numbers are those of the binary log.
enum class ColumnType : uint8_t {
  kUnsupported = 0,
  kTiny = 1,
  kShort = 2,
  kLong = 3,
  kFloat = 4,
  kDouble = 5,
  kLongLong = 8,
  kInt24 = 9,
  kDate = 10,
  kYear = 13,
  kVarchar = 15,
  kBit = 16,
  kTimestamp = 17,
  kDatetime = 18,
  kTime = 19,
  kVector = 242,
  kJson = 245,
  kDecimal = 246,
  kEnum = 247,
  kSet = 248,
  kBlob = 252,
  kChar = 254,
  kGeometry = 255,
};

inline constexpr uint64_t kBinaryCollation = 63;

struct Column {
  std::string name = {};
  ColumnType type = ColumnType::kUnsupported;
  // The digits of a decimal, the bits of a bit, and the most bytes of a char or varchar. For an enum or a set it is the size of a
  // value, and for other types of variable size, the size of the length.
  size_t size = 0;
  size_t scale = 0;  // the fractional digits of a decimal or a time
  bool is_unsigned = false;
  uint64_t collation = kBinaryCollation;
  std::vector<std::string> labels = {};  // of an enum or a set
};

// The result points into the input or `scratch`. Strings keep their character set, a bit is a number, a timestamp is in UTC, and
// a float has the fewest digits that identify it. An invalid value fails the reader.
std::string_view read_value(Reader& in, const Column& column, std::string& scratch);

}  // namespace weir::mysql
