#include "weir/streams/late/origin.h"

#include <memory>
#include <utility>

#include "weir/streams/dead_letter.h"
#include "weir/streams/sink/outbox_rows.h"

namespace weir::streams {
namespace {

template <typename T>
T take_origin_number(std::string_view& bytes) {
  const T number = from_big_endian<T>(bytes);
  bytes.remove_prefix(sizeof number);
  return number;
}

}  // namespace

RowOrigin make_origin(std::string_view source, std::string_view topic, PartitionIndex partition, const record::Record& record) {
  constexpr size_t kFixedBytes = 32;
  const std::string content = pack_record(record);
  std::string origin;
  origin.reserve(kFixedBytes + source.size() + topic.size() + content.size());
  append_sized(origin, source);
  append_sized(origin, topic);
  origin += big_endian(partition.value());
  origin += big_endian(record.offset.value());
  origin += big_endian(record.timestamp);
  append_sized(origin, content);
  return std::make_shared<const std::string>(std::move(origin));
}

OriginRecord take_origin_record(std::string_view& origin) {
  OriginRecord record;
  record.identity = origin;
  record.source = take_sized(origin);
  record.topic = take_sized(origin);
  record.position.partition = PartitionIndex(take_origin_number<int32_t>(origin));
  record.position.offset = Offset(take_origin_number<int64_t>(origin));
  record.identity.remove_suffix(origin.size());
  record.timestamp = take_origin_number<TimestampMs>(origin);
  record.content = take_sized(origin);
  return record;
}

}  // namespace weir::streams
