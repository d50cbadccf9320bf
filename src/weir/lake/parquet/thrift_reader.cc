#include "weir/lake/parquet/thrift_reader.h"

#include <utility>

namespace weir::lake {
namespace {

constexpr int kThriftDepthMax = 32;

enum CompactType : uint8_t {
  kCompactTrue = 1,
  kCompactFalse,
  kCompactByte,
  kCompactInt16,
  kCompactInt32,
  kCompactInt64,
  kCompactDouble,
  kCompactBinary,
  kCompactList,
  kCompactSet,
  kCompactMap,
  kCompactStruct
};

// Returns the type of the next field, or 0 at the end of the struct. `id` is that of the previous field, and is updated.
uint8_t read_thrift_field(ByteCursor& input, int64_t& id) {
  const auto head = input.number<uint8_t>();
  if (head != 0) id = head >> 4 == 0 ? static_cast<int16_t>(input.signed_varint()) : id + (head >> 4);
  return head & 15;
}

// The type and the number of the elements.
std::pair<uint8_t, uint64_t> read_thrift_list(ByteCursor& input) {
  const auto head = input.number<uint8_t>();
  return {head & 15, head >> 4 == 15 ? input.varint() : head >> 4};
}

void skip_thrift_value(ByteCursor& input, int type, int depth) {
  // Unlike a field, a boolean element takes a byte.
  const auto skip_element = [&](int element) { skip_thrift_value(input, std::max<int>(element, kCompactByte), depth + 1); };
  switch (depth > kThriftDepthMax ? 0 : type) {
    case kCompactTrue:
    case kCompactFalse: break;
    case kCompactByte: input.take(1); break;
    case kCompactInt16:
    case kCompactInt32:
    case kCompactInt64: input.varint(); break;
    case kCompactDouble: input.take(sizeof(double)); break;
    case kCompactBinary: input.take(input.varint()); break;
    case kCompactList:
    case kCompactSet:
      for (auto [element, count] = read_thrift_list(input); count > 0 && !input.has_failed(); --count) skip_element(element);
      break;
    case kCompactMap: {
      uint64_t count = input.varint();
      for (const int types = count > 0 ? input.number<uint8_t>() : 0; count > 0 && !input.has_failed(); --count) {
        skip_element(types >> 4);
        skip_element(types & 15);
      }
      break;
    }
    case kCompactStruct:
      for (int64_t id = 0;;) {
        const uint8_t field = read_thrift_field(input, id);
        if (field == 0) break;
        skip_thrift_value(input, field, depth + 1);
      }
      break;
    default: input.set_failed();
  }
}

}  // namespace

ThriftValue ThriftValue::read(ByteCursor& input, uint8_t type) {
  const std::string_view before = input.rest();
  skip_thrift_value(input, type, 0);
  ThriftValue value;
  if (input.has_failed()) return value;
  value.type_ = type;
  value.bytes_ = before.substr(0, before.size() - input.rest().size());
  return value;
}

ThriftValue ThriftValue::parse(std::string_view bytes) {
  ByteCursor input(bytes);
  return read(input, kCompactStruct);
}

ThriftValue ThriftValue::operator[](int id) const {
  ByteCursor input(type_ == kCompactStruct ? bytes_ : "");
  for (int64_t found = 0; const uint8_t type = read_thrift_field(input, found);) {
    const ThriftValue value = read(input, type);
    if (found == id) return value;
  }
  return {};
}

int64_t ThriftValue::integer(int64_t otherwise) const {
  if (type_ == kCompactByte) return ByteCursor(bytes_).number<uint8_t>();
  return type_ >= kCompactInt16 && type_ <= kCompactInt64 ? ByteCursor(bytes_).signed_varint() : otherwise;
}

bool ThriftValue::is_false() const { return type_ == kCompactFalse; }

std::string_view ThriftValue::binary() const {
  ByteCursor input(type_ == kCompactBinary ? bytes_ : "");
  return input.take(input.varint());
}

ThriftList::ThriftList(const ThriftValue& list) : input_(list.bytes_) {
  if (list.type_ != kCompactList || read_thrift_list(input_).first != kCompactStruct) input_.set_failed();
}

ThriftValue ThriftList::next() { return ThriftValue::read(input_, kCompactStruct); }

}  // namespace weir::lake
