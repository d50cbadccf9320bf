#include "weir/balance/state.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/text.h"

namespace weir::balance {
namespace {

// Reads the fields of a value in order.
class Fields {
 public:
  explicit Fields(std::string_view text, char separator = ' ') : rest_(text), separator_(separator) {}

  bool has_more() const { return is_valid_ && !rest_.empty(); }
  bool is_valid() const { return is_valid_; }

  std::string_view word() {
    const std::string_view found = rest_.substr(0, rest_.find(separator_));
    rest_.remove_prefix(std::min(found.size() + 1, rest_.size()));
    is_valid_ = is_valid_ && !found.empty();
    return found;
  }
  template <typename Number>
  Number number() {
    const auto value = parse_integer<Number>(word(), {.min = 0});
    is_valid_ = is_valid_ && value;
    return value.value_or(-1);
  }
  int64_t bytes() { return std::min(number<int64_t>(), DiskReport::kBytesMax); }
  std::vector<BrokerId> brokers() {
    Fields list(word(), ',');
    std::vector<BrokerId> ids;
    while (list.has_more()) ids.emplace_back(list.number<int32_t>());
    is_valid_ = is_valid_ && list.is_valid();
    return ids;
  }

 private:
  std::string_view rest_;
  char separator_;
  bool is_valid_ = true;
};

}  // namespace

std::string Move::key() const { return fmt::format("{}{}:{}", kMovePrefix, target.topic, target.partition); }

std::string Move::encode() const {
  return fmt::format("{} {} {}", reason_name(reason), fmt::join(source, ","), fmt::join(target.replicas, ","));
}

std::optional<Move> Move::decode(std::string_view key, std::string_view value) {
  if (!key.starts_with(kMovePrefix)) return std::nullopt;
  Fields name(key.substr(kMovePrefix.size()), ':');
  Fields fields(value);
  Move move;
  move.target.topic = name.word();
  move.target.partition = PartitionIndex(name.number<int32_t>());
  const auto reason = std::ranges::find(kReasonNames, fields.word());
  move.source = fields.brokers();
  move.target.replicas = fields.brokers();
  if (!name.is_valid() || !fields.is_valid() || reason == kReasonNames.end() || move.key() != key) return std::nullopt;
  move.reason = static_cast<MoveReason>(reason - kReasonNames.begin());
  return move;
}

void DiskReport::truncate() {
  std::ranges::sort(largest, std::greater(), &ReplicaSize::bytes);
  if (largest.size() <= kListedMax) return;
  unlisted_bytes_max = std::max(unlisted_bytes_max, largest[kListedMax].bytes);
  largest.resize(kListedMax);
}

bool DiskReport::supersedes(const DiskReport& stored) const {
  const auto differs = [&](int64_t one, int64_t other) { return std::abs(one - other) > total_bytes / 200; };
  const auto has_changed = [&](const ReplicaSize& one) {
    const auto before = std::ranges::find_if(
        stored.largest, [&](const ReplicaSize& other) { return other.partition == one.partition && other.topic == one.topic; });
    return differs(one.bytes, before == stored.largest.end() ? stored.unlisted_bytes_max : before->bytes);
  };
  return replica_count != stored.replica_count || largest.size() != stored.largest.size() ||
         differs(total_bytes, stored.total_bytes) || differs(used_bytes, stored.used_bytes) ||
         differs(unlisted_bytes_max, stored.unlisted_bytes_max) || std::ranges::any_of(largest, has_changed);
}

std::string DiskReport::encode() const {
  std::string text = fmt::format("{} {} {} {}", total_bytes, used_bytes, replica_count, unlisted_bytes_max);
  for (const ReplicaSize& one : largest) text += fmt::format(" {} {} {}", one.topic, one.partition, one.bytes);
  return text;
}

std::optional<DiskReport> DiskReport::decode(std::string_view value) {
  Fields fields(value);
  DiskReport report{fields.bytes(), fields.bytes(), fields.number<int64_t>(), fields.bytes()};
  while (fields.has_more())
    report.largest.push_back({std::string(fields.word()), PartitionIndex(fields.number<int32_t>()), fields.bytes()});
  if (!fields.is_valid() || report.total_bytes == 0) return std::nullopt;
  return report;
}

}  // namespace weir::balance
