#include "weir/streams/encode/avro_copy.h"

#include <algorithm>
#include <bit>
#include <vector>

#include <fmt/core.h>

#include "weir/base/reader.h"
#include "weir/codec/append_varint.h"
#include "weir/schema/limits.h"
#include "weir/schema/value_text.h"
#include "weir/streams/encode/data_encoder.h"

namespace weir::streams {
namespace {

using schema::AvroKind;
using schema::AvroType;

class AvroCopier {
 public:
  AvroCopier(const AvroVersionType& from, const AvroVersionType& to, Reader& in, size_t& steps_left)
      : from_(from), to_(to), in_(in), steps_left_(steps_left) {}

  bool record(uint32_t from, uint32_t to, const std::map<size_t, std::string>& replaced, std::string& out, size_t depth) {
    const std::vector<schema::AvroField>& fields = from_.schema.types[from].fields;
    const std::vector<schema::AvroField>& targets = to_.schema.types[to].fields;
    const std::vector<size_t>& places = to_.resolved.matches[to].written;
    std::map<size_t, std::string> values = replaced;
    for (size_t i = 0; i < fields.size(); ++i) {
      const size_t known = from_.resolved.matches[from].fields[i];
      const size_t place = &from_.schema == &to_.schema ? i : known < places.size() ? places[known] : kUnmatched;
      const bool is_kept = place != kUnmatched && !values.contains(place);
      if (is_kept ? value(fields[i].type, targets[place].type, values[place], depth + 1) : skip(fields[i].type, depth + 1))
        continue;
      failed_field = fields[i].name;
      return false;
    }
    for (size_t i = 0; i < targets.size(); ++i) {
      failed_field = targets[i].name;
      if (!values.contains(i) && !schema::append_avro_default(to_.schema, targets[i], out, steps_left_)) return false;
      out += values[i];
    }
    return true;
  }

  std::string_view failed_field;

 private:
  bool skip(uint32_t type, size_t depth) {
    std::string unused;
    return AvroCopier(from_, from_, in_, steps_left_).value(type, type, unused, depth);
  }

  // How well `to` holds the values of `from`, without their contents; 0 if it does not. Neither is a union.
  int fit(uint32_t from, uint32_t to) const {
    const AvroType& a = from_.schema.types[from];
    const AvroType& b = to_.schema.types[to];
    if (&a == &b) return 4;
    const bool has_logical_types = a.logical != schema::AvroLogical::kNone && b.logical != schema::AvroLogical::kNone;
    if (has_logical_types && (a.logical != b.logical || a.scale != b.scale || a.precision > b.precision)) return 0;
    if (a.size != b.size || from_.resolved.matches[from].type != to_.resolved.matches[to].type) return 0;
    if (a.kind == b.kind) return a.name == b.name ? 3 : 2;
    const auto is_text = [](AvroKind kind) { return kind == AvroKind::kBytes || kind == AvroKind::kString; };
    const bool is_widened = a.kind >= AvroKind::kInt && a.kind < b.kind && b.kind <= AvroKind::kDouble;
    return is_widened || (is_text(a.kind) && is_text(b.kind)) ? 1 : 0;
  }

  bool value(uint32_t from, uint32_t to, std::string& out, size_t depth) {
    const AvroType& a = from_.schema.types[from];
    const AvroType& b = to_.schema.types[to];
    steps_left_ -= std::min(steps_left_, 1 + (b.children.size() + b.symbols.size()) / 64);
    if (depth > 2 * schema::kDepthMax || steps_left_ == 0 || in_.failed()) return false;
    if (a.kind == AvroKind::kUnion) {
      const auto branch = static_cast<size_t>(in_.varlong());
      return branch < a.children.size() && value(a.children[branch], to, out, depth + 1);
    }
    if (b.kind == AvroKind::kUnion) {
      const auto best = std::ranges::max_element(b.children, {}, [&](uint32_t branch) { return fit(from, branch); });
      codec::append_signed_varint(out, best - b.children.begin());
      return best != b.children.end() && value(from, *best, out, depth);
    }
    if (fit(from, to) == 0) return false;
    if (a.kind == AvroKind::kRecord) return record(from, to, {}, out, depth);
    return (a.children.empty() ? scalar(a, b, out) : blocks(a, b, out, depth)) && !in_.failed();
  }

  bool blocks(const AvroType& from, const AvroType& to, std::string& out, size_t depth) {
    while (const int64_t header = in_.varlong()) {
      if (header < 0) in_.varlong();  // the size of the block in bytes
      const uint64_t count = header < 0 ? -static_cast<uint64_t>(header) : static_cast<uint64_t>(header);
      codec::append_signed_varint(out, static_cast<int64_t>(count));
      for (uint64_t i = 0; i < count; ++i) {
        if (from.kind == AvroKind::kMap) counted_bytes(out);
        if (!value(from.children[0], to.children[0], out, depth + 1)) return false;
      }
    }
    out += '\0';
    return true;
  }

  std::string_view counted_bytes(std::string& out) {
    const std::string_view bytes = as_text(in_.bytes(static_cast<size_t>(in_.varlong())));
    codec::append_signed_varint(out, std::ssize(bytes));
    out += bytes;
    return bytes;
  }

  bool integer(AvroKind to, std::string& out) {
    const int64_t number = in_.varlong();
    if (to == AvroKind::kInt || to == AvroKind::kLong) {
      codec::append_signed_varint(out, number);
      return true;
    }
    const auto converted = static_cast<double>(number);
    if (to == AvroKind::kDouble) append_double(out, converted);
    return static_cast<__int128>(converted) == number && (to == AvroKind::kDouble || append_float(out, converted));
  }

  bool scalar(const AvroType& from, const AvroType& to, std::string& out) {
    size_t size = from.size;
    switch (from.kind) {
      case AvroKind::kInt:
      case AvroKind::kLong: return integer(to.kind, out);
      case AvroKind::kBytes:
      case AvroKind::kString: return is_utf8_field(counted_bytes(out)) || from.kind == to.kind;
      case AvroKind::kEnum: {
        const auto symbol = static_cast<size_t>(in_.varlong());
        const auto found = symbol < from.symbols.size() ? std::ranges::find(to.symbols, from.symbols[symbol]) : to.symbols.end();
        codec::append_signed_varint(out, found - to.symbols.begin());
        return found != to.symbols.end();
      }
      case AvroKind::kBoolean: size = 1; break;
      case AvroKind::kFloat: size = sizeof(float); break;
      case AvroKind::kDouble: size = sizeof(double); break;
      default: break;
    }
    if (from.kind == to.kind)
      out += as_text(in_.bytes(size));
    else
      append_double(out, double{std::bit_cast<float>(static_cast<uint32_t>(schema::little_endian(in_.bytes(size))))});
    return true;
  }

  const AvroVersionType& from_;
  const AvroVersionType& to_;
  Reader& in_;
  size_t& steps_left_;
};

}  // namespace

Result<std::string> copy_avro_record(const AvroVersionType& from, const AvroVersionType& to, std::string_view data,
                                     const std::map<size_t, std::string>& replaced) {
  Reader in(as_bytes(data));
  size_t steps_left = schema::json_bytes_max(data.size());
  AvroCopier copier(from, to, in, steps_left);
  std::string out;
  if (copier.record(from.type, to.type, replaced, out, 0)) return out;
  return unwritable(
      fmt::format("the record has no value for field \"{}\" that the schema can hold; declare the field and set it too",
                  copier.failed_field));
}

}  // namespace weir::streams
