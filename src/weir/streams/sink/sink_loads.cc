#include "weir/streams/sink/sink_loads.h"

#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/sink/outbox_rows.h"

namespace weir::streams {
namespace {

constexpr size_t kRecordsALoadStep = 1000;
constexpr std::string_view kLoadNote = "load";
constexpr std::string_view kWriterNote = "writer";

}  // namespace

void SinkLoads::add(std::string key, std::optional<std::string> value) {
  fresh_.emplace_back(std::move(key), std::move(value));
  fresh_bytes_ += fresh_record_bytes(fresh_.back().first, fresh_.back().second);
}

void SinkLoads::open(Writer writer) {
  next_writer_ = writer;
  has_news_ = true;
}

std::optional<SinkLoads::Writer> SinkLoads::writer() const {
  const auto note = notes_.find(kWriterNote);
  if (!note) return std::nullopt;
  const auto part = [&](size_t i) { return from_big_endian<uint64_t>(note->substr(i * sizeof(uint64_t))); };
  return Writer{{part(0), part(1)}, {part(2), part(3)}};
}

void SinkLoads::begin(uint64_t epoch) {
  epoch_ = epoch;
  has_news_ = false;
  if (std::exchange(is_settled_, false)) load_.clear();
  if (next_writer_) {
    const Writer writer = *std::exchange(next_writer_, std::nullopt);
    notes_.put(kWriterNote, big_endian(writer.id.high) + big_endian(writer.id.low) + big_endian(writer.topic.high) +
                                big_endian(writer.topic.low));
    news_.notify_all();
  }
  is_taking_ = writer() && load_.size() == 0;
}

bool SinkLoads::work(TimestampMs now) {
  for (size_t i = 0; i < kRecordsALoadStep && !fresh_.empty(); ++i) {
    auto& [key, value] = fresh_.front();
    waiting_.put(has_keys_ ? key : big_endian(next_record_++), owed_row(now, value));
    fresh_bytes_ -= fresh_record_bytes(key, value);
    fresh_.pop_front();
  }
  if (!fresh_.empty()) return true;
  if (!is_taking_) return false;
  take_waiting();
  if (waiting_.size() > 0) return true;
  is_taking_ = false;
  if (load_.size() == 0) return false;
  notes_.put(kLoadNote, big_endian(++number_));
  unsafe_epoch_ = epoch_;
  return false;
}

void SinkLoads::take_waiting() {
  std::vector<std::pair<std::string, std::string>> taken;
  waiting_.scan({}, [&](std::string_view key, std::string_view row) {
    taken.emplace_back(key, row);
    return taken.size() < kRecordsALoadStep;
  });
  for (const auto& [key, row] : taken) {
    waiting_.erase(key);
    const std::string_view name = has_keys_ ? std::string_view(key) : std::string_view();
    load_.put(big_endian(uint64_t{load_.size()}), big_endian(static_cast<uint32_t>(name.size())) + std::string(name) + row);
  }
}

void SinkLoads::durable(uint64_t epoch) {
  if (!unsafe_epoch_ || *unsafe_epoch_ > epoch) return;
  unsafe_epoch_.reset();
  is_ready_ = true;
  news_.notify_all();
}

void SinkLoads::restored() {
  if (const auto note = notes_.find(kLoadNote)) number_ = from_big_endian<uint64_t>(*note);
  is_ready_ = load_.size() > 0;
  if (has_keys_) return;
  waiting_.scan_back(big_endian(UINT64_MAX), [&](std::string_view key, std::string_view) {
    next_record_ = from_big_endian<uint64_t>(key) + 1;
    return false;
  });
}

std::vector<SinkLoads::Record> SinkLoads::records(uint64_t from) const {
  WEIR_ASSERT(is_ready_, number_);
  std::vector<Record> found;
  load_.scan(big_endian(from), [&](std::string_view, std::string_view row) {
    const auto key_bytes = from_big_endian<uint32_t>(row);
    row.remove_prefix(sizeof key_bytes);
    OwedRow owed = read_owed(row.substr(key_bytes));
    found.push_back({std::string(row.substr(0, key_bytes)), std::move(owed.value), owed.time});
    return found.size() < kRecordsALoadStep;
  });
  return found;
}

void SinkLoads::each_unsent_key(FunctionRef<void(std::string_view key)> visit) const {
  waiting_.scan_all([&](std::string_view key, std::string_view) {
    visit(key);
    return true;
  });
  load_.scan_all([&](std::string_view, std::string_view row) {
    visit(row.substr(sizeof(uint32_t), from_big_endian<uint32_t>(row)));
    return true;
  });
}

void SinkLoads::settled() {
  WEIR_ASSERT(is_ready_ && !is_settled_, number_);
  ++acknowledgements_;
  is_ready_ = false;
  is_settled_ = has_news_ = true;
}

}  // namespace weir::streams
