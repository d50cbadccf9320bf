// Writes Thrift's compact protocol, in which Parquet encodes its page headers and footer. Pure.
//
// The writer starts inside a struct. Each struct is closed by end(), and its fields are written in ascending order of ID.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/codec/append_varint.h"

namespace weir::lake {

using codec::append_signed_varint;
using codec::append_unsigned_varint;

class ThriftWriter {
 public:
  enum class Type : uint8_t { kTrue = 1, kFalse = 2, kInt32 = 5, kInt64 = 6, kBinary = 8, kList = 9, kStruct = 12 };
  // As the ID of a value: the next element of the current list.
  static constexpr int kElement = 0;

  explicit ThriftWriter(std::string& out) : out_(out) {}

  ThriftWriter& boolean(int id, bool value);
  ThriftWriter& int32(int id, int64_t value);
  ThriftWriter& int64(int id, int64_t value);
  ThriftWriter& binary(int id, std::string_view value);
  // Exactly `size` elements must follow.
  ThriftWriter& list(int id, Type element, size_t size);
  ThriftWriter& begin(int id);
  ThriftWriter& end();

 private:
  void field(int id, Type type);

  std::string& out_;
  std::vector<int> last_ids_{0};  // of each open struct
};

}  // namespace weir::lake
