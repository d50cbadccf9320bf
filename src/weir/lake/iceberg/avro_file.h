// Avro's object container files. Pure.
//
// Input: untrusted. The codecs null, deflate, snappy and zstandard are read.
//
// Errors: kMalformedFile; kUnsupportedFeature for another codec.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/function_ref.h"

namespace weir::lake {

// A union is the value of its branch.
struct AvroValue {
  std::string_view name;  // in a record
  bool is_null = true;
  int64_t number = 0;            // of a boolean, int, long or enum
  std::string_view bytes;        // of any other primitive value
  std::vector<AvroValue> items;  // of a record, array or map

  // A null value if there is no such field.
  const AvroValue& operator[](std::string_view field) const;
};

// Calls `visit` for each record, which is valid only during the call.
Result<void> read_avro_file(std::string_view content, FunctionRef<Result<void>(const AvroValue&)> visit);

// The start of an uncompressed file, and a block of one record.
std::string avro_header(std::map<std::string, std::string> properties);
void append_avro_block(std::string& out, std::string_view record);
void append_avro_bytes(std::string& out, std::string_view bytes);

}  // namespace weir::lake
