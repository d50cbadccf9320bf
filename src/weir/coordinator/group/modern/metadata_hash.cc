#include "weir/coordinator/group/modern/metadata_hash.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>

#include "weir/base/utf8.h"

namespace weir::coordinator::modern {
namespace {

// Builds the input of Kafka's hash stream: little-endian integers, and strings as UTF-16 followed by their length.
class HashInput {
 public:
  template <typename T>
  HashInput& integer(T value) {
    for (size_t at = 0; at < sizeof(T); ++at) bytes_.push_back(static_cast<char>(static_cast<uint64_t>(value) >> (8 * at)));
    return *this;
  }
  HashInput& text(std::string_view utf8) {
    const size_t before = bytes_.size();
    for (std::string_view rest = utf8; !rest.empty();) {
      const Character next = first_character(rest);
      rest.remove_prefix(next.bytes);
      if (next.code < 0x10000) {
        integer(static_cast<uint16_t>(next.code));
      } else {
        integer(static_cast<uint16_t>(0xD800 + ((next.code - 0x10000) >> 10)));
        integer(static_cast<uint16_t>(0xDC00 + ((next.code - 0x10000) & 0x3FF)));
      }
    }
    return integer(static_cast<int32_t>((bytes_.size() - before) / 2));
  }
  int64_t hash() const { return static_cast<int64_t>(XXH3_64bits(bytes_.data(), bytes_.size())); }

 private:
  std::string bytes_;
};

int32_t utf16_length(std::string_view utf8) {
  int32_t units = 0;
  while (!utf8.empty()) {
    const Character next = first_character(utf8);
    utf8.remove_prefix(next.bytes);
    units += next.code < 0x10000 ? 1 : 2;
  }
  return units;
}

int64_t hash_of(const metadata::Topic& topic, const metadata::MetadataImage& image) {
  HashInput input;
  input.integer(int8_t{0}).integer(topic.id.high).integer(topic.id.low).text(topic.name).integer(topic.partition_count());
  for (const auto& [index, partition] : topic.partitions) {
    input.integer(index.value());
    std::vector<std::string_view> racks;
    for (const BrokerId replica : partition->replicas) {
      const metadata::Broker* broker = image.broker(replica);
      if (broker != nullptr && broker->rack) racks.push_back(*broker->rack);
    }
    std::ranges::sort(racks);
    for (const std::string_view rack : racks) input.integer(utf16_length(rack)).text(rack);
  }
  return input.hash();
}

}  // namespace

int64_t metadata_hash(const std::vector<std::string_view>& topics, const metadata::MetadataImage& image) {
  HashInput input;
  bool any = false;
  for (const std::string_view name : topics) {
    const metadata::Topic* topic = image.topic(name);
    if (topic == nullptr) continue;
    input.integer(hash_of(*topic, image));
    any = true;
  }
  return any ? input.hash() : 0;
}

}  // namespace weir::coordinator::modern
