#include "weir/lake/parquet/thrift_writer.h"

#include <algorithm>

#include "weir/base/assert.h"

namespace weir::lake {

// The largest ID delta or list size that shares a byte with the type.
constexpr int kThriftNibbleMax = 15;

void ThriftWriter::field(int id, Type type) {
  if (id == kElement) return;
  const int delta = id - last_ids_.back();
  WEIR_ASSERT(delta > 0 && delta <= kThriftNibbleMax, id, delta);
  out_ += static_cast<char>(delta << 4 | static_cast<int>(type));
  last_ids_.back() = id;
}

ThriftWriter& ThriftWriter::boolean(int id, bool value) {
  field(id, value ? Type::kTrue : Type::kFalse);
  return *this;
}

ThriftWriter& ThriftWriter::int32(int id, int64_t value) {
  WEIR_ASSERT(value >= INT32_MIN && value <= INT32_MAX, id, value);
  field(id, Type::kInt32);
  append_signed_varint(out_, value);
  return *this;
}

ThriftWriter& ThriftWriter::int64(int id, int64_t value) {
  field(id, Type::kInt64);
  append_signed_varint(out_, value);
  return *this;
}

ThriftWriter& ThriftWriter::binary(int id, std::string_view value) {
  field(id, Type::kBinary);
  append_unsigned_varint(out_, value.size());
  out_ += value;
  return *this;
}

ThriftWriter& ThriftWriter::list(int id, Type element, size_t size) {
  field(id, Type::kList);
  out_ += static_cast<char>(std::min<size_t>(size, kThriftNibbleMax) << 4 | static_cast<size_t>(element));
  if (size >= kThriftNibbleMax) append_unsigned_varint(out_, size);
  return *this;
}

ThriftWriter& ThriftWriter::begin(int id) {
  field(id, Type::kStruct);
  last_ids_.push_back(0);
  return *this;
}

ThriftWriter& ThriftWriter::end() {
  out_ += '\0';
  last_ids_.pop_back();
  return *this;
}

}  // namespace weir::lake
