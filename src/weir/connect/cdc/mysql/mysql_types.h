// Maps MySQL's types to Weir's. The values of a snapshot and of the binary log pass the same conversion, so they agree. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "weir/connect/cdc/events.h"
#include "weir/mysql/values.h"

namespace weir::connect::cdc {

struct Charset {
  enum class Kind : uint8_t { kUnsupported, kBinary, kUtf8, kSingleByte };
  Kind kind = Kind::kUnsupported;
  std::vector<std::string> characters = {};  // for kSingleByte: the UTF-8 of each byte, according to the server
  bool extends_ascii = true;
};

struct Charsets {
  const Charset& named(const std::string& name) const;
  const Charset& of_collation(uint64_t id) const;

  std::map<std::string, Charset> by_name;
  std::map<uint64_t, std::string> name_by_collation;
};

struct MysqlType {
  // MariaDB's own types, which its log shows as BINARY.
  enum class Alias : uint8_t { kNone, kUuid, kInet4, kInet6 };

  // `text` is as SHOW COLUMNS prints it, and `collation` is empty for a type without characters.
  static MysqlType parse(std::string_view text, const std::string& collation, const Charsets& charsets);
  // The type of a column in the log, whose current type is `current`.
  static MysqlType of(const mysql::Column& logged, const MysqlType& current, const Charsets& charsets);

  bool is_supported() const;
  // For a key or a column in text_columns.
  void read_as_text();
  // The result points into `text` or `scratch`.
  Datum convert(std::string_view text, std::string& scratch) const;

  mysql::ColumnType type = mysql::ColumnType::kUnsupported;
  Alias alias = Alias::kNone;
  std::string charset_name = {};
  const Charset* charset = nullptr;  // null for a type without characters
  ValueType value = {};
  bool is_text = false;          // after read_as_text()
  bool keeps_zero_date = false;  // otherwise it becomes NULL
};

}  // namespace weir::connect::cdc
