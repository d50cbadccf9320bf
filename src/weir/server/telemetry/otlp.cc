#include "weir/server/telemetry/otlp.h"

#include <bit>
#include <cstring>

namespace weir::server {
namespace {

enum class WireType : uint8_t { kVarint = 0, kFixed64 = 1, kBytes = 2, kFixed32 = 5 };

struct WireField {
  uint32_t number = 0;
  WireType type = WireType::kVarint;
  uint64_t value = 0;  // for the numeric wire types
  ByteView bytes;      // for kBytes
};

std::unexpected<Error> not_metrics(const char* why) {
  return fail(ErrorCode::kInvalidRecord, std::string("invalid OTLP metrics: ") + why);
}

// Iterates over the fields of one message.
class WireFields {
 public:
  explicit WireFields(ByteView message) : rest_(message) {}

  bool at_end() const { return rest_.empty(); }
  Result<WireField> next() {
    WEIR_TRY(const uint64_t tag, varint());
    WireField field{.number = static_cast<uint32_t>(tag >> 3), .type = static_cast<WireType>(tag & 7)};
    if (field.number == 0 || tag >> 32 != 0) return not_metrics("invalid field number");
    switch (field.type) {
      case WireType::kVarint: {
        WEIR_TRY(field.value, varint());
        return field;
      }
      case WireType::kFixed64: return fixed(field, 8);
      case WireType::kFixed32: return fixed(field, 4);
      case WireType::kBytes: {
        WEIR_TRY(const uint64_t size, varint());
        if (size > rest_.size()) return not_metrics("a field is longer than its message");
        field.bytes = rest_.first(size);
        rest_ = rest_.subspan(size);
        return field;
      }
    }
    return not_metrics("unknown wire type");
  }

 private:
  Result<WireField> fixed(WireField field, size_t size) {
    if (rest_.size() < size) return not_metrics("truncated number");
    for (size_t i = 0; i < size; ++i) field.value |= static_cast<uint64_t>(rest_[i]) << (8 * i);
    rest_ = rest_.subspan(size);
    return field;
  }
  Result<uint64_t> varint() {
    uint64_t value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      if (rest_.empty()) return not_metrics("truncated number");
      const auto byte = static_cast<uint8_t>(rest_.front());
      rest_ = rest_.subspan(1);
      value |= static_cast<uint64_t>(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    return not_metrics("a varint exceeds 64 bits");
  }

  ByteView rest_;
};

std::string text_of(ByteView bytes) {
  return std::string(reinterpret_cast<const char*>(bytes.data()), std::min(bytes.size(), kPointTextMax));
}

// Calls `take` for each field of `message`, stopping at the first error.
template <typename Take>
Result<void> each_field(ByteView message, const Take& take) {
  for (WireFields fields(message); !fields.at_end();) {
    WEIR_TRY(const WireField field, fields.next());
    WEIR_CHECK(take(field));
  }
  return {};
}

// A field with the right number but another wire type is skipped.
bool is_message(const WireField& field, uint32_t number) { return field.number == number && field.type == WireType::kBytes; }

// AnyValue: string 1, bool 2, int 3. Other types yield an empty string.
Result<std::string> read_value(ByteView message) {
  std::string value;
  WEIR_CHECK(each_field(message, [&](const WireField& field) -> Result<void> {
    if (is_message(field, 1)) value = text_of(field.bytes);
    if (field.number == 2 && field.type == WireType::kVarint) value = field.value != 0 ? "true" : "false";
    if (field.number == 3 && field.type == WireType::kVarint) value = std::to_string(static_cast<int64_t>(field.value));
    return {};
  }));
  return value;
}

// KeyValue: key 1, value 2.
Result<std::pair<std::string, std::string>> read_attribute(ByteView message) {
  std::pair<std::string, std::string> attribute;
  WEIR_CHECK(each_field(message, [&](const WireField& field) -> Result<void> {
    if (is_message(field, 1)) attribute.first = text_of(field.bytes);
    if (is_message(field, 2)) {
      WEIR_TRY(attribute.second, read_value(field.bytes));
    }
    return {};
  }));
  return attribute;
}

class MetricsReader {
 public:
  // MetricsData: resource_metrics 1. ResourceMetrics: scope_metrics 2. ScopeMetrics: metrics 2.
  Result<std::vector<ClientPoint>> read(ByteView data) {
    WEIR_CHECK(each_field(data, [&](const WireField& resource) -> Result<void> {
      if (!is_message(resource, 1)) return {};
      return each_field(resource.bytes, [&](const WireField& scope) -> Result<void> {
        if (!is_message(scope, 2)) return {};
        return each_field(scope.bytes, [&](const WireField& metric) -> Result<void> {
          return is_message(metric, 2) ? read_metric(metric.bytes) : Result<void>();
        });
      });
    }));
    return std::move(points_);
  }

 private:
  // Metric: name 1, gauge 5, sum 7.
  Result<void> read_metric(ByteView message) {
    const size_t first = points_.size();
    std::string name;
    WEIR_CHECK(each_field(message, [&](const WireField& field) -> Result<void> {
      if (is_message(field, 1)) name = text_of(field.bytes);
      return is_message(field, 5) || is_message(field, 7) ? read_points(field.bytes, field.number == 7) : Result<void>();
    }));
    for (size_t i = first; i < points_.size(); ++i) points_[i].metric = name;
    return {};
  }

  // Gauge: point 1. Sum: point 1, temporality 2 (1 is delta), monotonic 3.
  Result<void> read_points(ByteView message, bool is_sum) {
    const size_t first = points_.size();
    bool is_delta = false;
    bool is_counter = false;
    WEIR_CHECK(each_field(message, [&](const WireField& field) -> Result<void> {
      if (field.number == 2 && field.type == WireType::kVarint) is_delta = is_sum && field.value == 1;
      if (field.number == 3 && field.type == WireType::kVarint) is_counter = is_sum && field.value != 0;
      return is_message(field, 1) ? read_point(field.bytes) : Result<void>();
    }));
    for (size_t i = first; i < points_.size(); ++i) {
      points_[i].is_delta = is_delta;
      points_[i].is_counter = is_counter;
    }
    return {};
  }

  // NumberDataPoint: as_double 4, as_int 6, attributes 7.
  Result<void> read_point(ByteView message) {
    if (points_.size() >= kPointsMax) return not_metrics("too many data points in one push");
    ClientPoint point;
    WEIR_CHECK(each_field(message, [&](const WireField& field) -> Result<void> {
      if (field.number == 4 && field.type == WireType::kFixed64) point.value = std::bit_cast<double>(field.value);
      if (field.number == 6 && field.type == WireType::kFixed64)
        point.value = static_cast<double>(static_cast<int64_t>(field.value));
      if (is_message(field, 7) && point.attributes.size() < kPointAttributesMax) {
        WEIR_TRY(auto attribute, read_attribute(field.bytes));
        point.attributes.push_back(std::move(attribute));
      }
      return {};
    }));
    points_.push_back(std::move(point));
    return {};
  }

  std::vector<ClientPoint> points_;
};

}  // namespace

Result<std::vector<ClientPoint>> read_metrics(ByteView data) { return MetricsReader().read(data); }

}  // namespace weir::server
