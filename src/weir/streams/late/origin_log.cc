#include "weir/streams/late/origin_log.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "weir/streams/late/origin.h"
#include "weir/streams/sink/outbox_rows.h"

namespace weir::streams {
namespace {

constexpr std::string_view kLastChunkKey = "last";

}  // namespace

void OriginLog::set_readers(const std::vector<std::string>& readers) {
  std::erase_if(acknowledged_, [&](const auto& one) { return std::ranges::count(readers, one.first) == 0; });
  for (const std::string& reader : readers) add_reader(reader);
  has_readers_ = !readers.empty();
}

void OriginLog::acknowledge(const std::string& reader, int64_t number) {
  if (const auto found = acknowledged_.find(reader); found != acknowledged_.end()) found->second = number;
}

void OriginLog::add(std::string chunk) {
  chunk.shrink_to_fit();
  added_bytes_ += chunk.size();
  added_.push_back({.number = ++last_number_, .bytes = std::make_shared<const std::string>(std::move(chunk)), .is_held = true});
}

int64_t OriginLog::read_after(int64_t number, OriginIndex& index) const {
  for (const std::deque<Chunk>* const chunks : {&chunks_, &added_}) {
    for (auto chunk = std::ranges::upper_bound(*chunks, number, {}, &Chunk::number); chunk != chunks->end(); ++chunk) {
      if (chunk->bytes->empty()) index.set_incomplete();
      for (std::string_view rest = *chunk->bytes; !rest.empty();) {
        const std::string key(take_sized(rest));
        index.add(key, take_sized_origin(rest));
      }
      number = chunk->number;
    }
  }
  return number;
}

void OriginLog::append(Chunk chunk) {
  WEIR_ASSERT(chunks_.empty() || chunks_.back().number < chunk.number, chunk.number);
  bytes_ += sizeof chunk + chunk.bytes->size();
  chunks_.push_back(std::move(chunk));
}

void OriginLog::drop_first() {
  bytes_ -= sizeof(Chunk) + chunks_.front().bytes->size();
  if (chunks_.front().is_stored) table_.erase(big_endian(chunks_.front().number));
  chunks_.pop_front();
}

void OriginLog::drop_consumed() {
  int64_t consumed = INT64_MAX;
  for (const auto& [reader, number] : acknowledged_) consumed = std::min(consumed, number);
  while (!chunks_.empty() && chunks_.front().number <= consumed) drop_first();
}

void OriginLog::drop_excess() {
  if (bytes_ <= bytes_max_) return;
  while (chunks_.size() > 1 && bytes_ - chunks_.front().bytes->size() > bytes_max_) drop_first();
  Chunk& gap = chunks_.front();
  bytes_ -= std::exchange(gap.bytes, std::make_shared<const std::string>())->size();
  if (gap.is_stored) table_.put(big_endian(gap.number), "");
}

void OriginLog::publish(const Frontier& at) {
  last_number_ = std::max(last_number_, at.now);
  if (!added_.empty()) table_.put(kLastChunkKey, big_endian(last_number_));
  drop_excess();
  for (; !added_.empty(); added_.pop_front()) append(std::move(added_.front()));
  added_bytes_ = 0;
  drop_consumed();
  for (Chunk& chunk : std::views::reverse(chunks_)) {
    if (!chunk.is_held || (at.is_held && chunk.is_stored)) break;
    if (!std::exchange(chunk.is_stored, true)) table_.put(big_endian(chunk.number), *chunk.bytes);
    chunk.is_held = at.is_held;
    chunk.epoch = at.epoch;
  }
}

void OriginLog::follow(OriginLog& original, uint64_t epoch) {
  for (const auto& [reader, number] : acknowledged_) original.acknowledge(reader, number);
  bytes_max_ = original.bytes_max_;
  drop_consumed();
  drop_excess();
  auto chunk = std::ranges::upper_bound(original.chunks_, last_number_, {}, &Chunk::number);
  for (; chunk != original.chunks_.end() && !chunk->is_held && chunk->epoch <= epoch; ++chunk) {
    append({.number = chunk->number, .bytes = chunk->bytes});
    last_number_ = chunk->number;
  }
}

void OriginLog::on_restored() {
  table_.scan_all([&](std::string_view key, std::string_view row) {
    const auto number = from_big_endian<int64_t>(key == kLastChunkKey ? row : key);
    last_number_ = std::max(last_number_, number);
    if (key != kLastChunkKey) append({.number = number, .bytes = std::make_shared<const std::string>(row), .is_stored = true});
    return true;
  });
}

}  // namespace weir::streams
