#include "weir/alert/tick_rows.h"

#include <algorithm>
#include <tuple>

#include "weir/alert/metadata_table.h"
#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/decode/change_event.h"
#include "weir/streams/late/origin.h"
#include "weir/streams/ops/key_list.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/source/partition_watermark.h"

namespace weir::alert {
namespace {

using columnar::Batch;
using streams::HiddenColumn;

// The key suffix of a row that retracts an earlier row of a table.
constexpr char kRetraction = '-';
// Those of the other weights of change events. Release 0.3.0 takes any suffix for a retraction, so kPartialRow is only written
// for sources that it cannot read.
constexpr char kTruncation = 't';
constexpr char kPartialRow = 'p';
constexpr char kTransientRow = 'q';
// Ends the key of a row that its origin precedes.
constexpr char kWithOrigin = 'o';
constexpr size_t kEarlyRowsScannedMax = 4096;  // per step
// store() is one step, which must not delay the shard for long.
constexpr size_t kKeptRowsMax = 131'072;
constexpr size_t kKeyBytes = kTimeBytes + 1 + sizeof(int32_t) + sizeof(int64_t);

int64_t deferred_weight(std::string_view key) {
  if (key.size() == kKeyBytes || key[kKeyBytes] == kWithOrigin) return 1;
  if (key[kKeyBytes] == kRetraction) return -1;
  if (key[kKeyBytes] == kTransientRow) return streams::kTransientRowWeight;
  return key[kKeyBytes] == kTruncation ? streams::kTruncateWeight : streams::kPartialRowWeight;
}

template <typename T>
void append_integer(std::string& key, T value) {
  std::byte bytes[sizeof(T)];
  store_be(bytes, value);
  key.append(reinterpret_cast<const char*>(bytes), sizeof(T));
}

// Rows that were stored before the _headers column existed lack it.
void read_stored(std::string_view row, columnar::BatchBuilder& into, int64_t weight) {
  if (read_row(row, into, weight)) return;
  into.drop_unfinished_row();
  columnar::Schema before = *into.schema();
  before.fields.pop_back();
  columnar::BatchBuilder builder(std::make_shared<const columnar::Schema>(std::move(before)));
  const Result<void> read = read_row(row, builder);
  WEIR_ASSERT(read, read.error().message());  // the epoch log verifies what it stores
  const Batch old = builder.finish();
  for (size_t i = 0; i < old.columns.size(); ++i) into.column(i).add_from(*old.columns[i], 0);
  into.column(old.columns.size()).add_null();
  into.end_row(weight);
}

}  // namespace

TickRows::TickRows(std::vector<streams::SourceDefinition> sources)
    : sources_(std::move(sources)), deferred_("later", streams::Table::Order::kSorted) {}

size_t TickRows::hidden_column(const streams::SourceDefinition& source, HiddenColumn column) {
  return source.declared + static_cast<size_t>(column);
}

size_t TickRows::time_column(const streams::SourceDefinition& source) {
  return source.time_column.value_or(hidden_column(source, HiddenColumn::kTimestamp));
}

bool TickRows::has_origin(std::string_view key) { return key.size() > kKeyBytes && key.back() == kWithOrigin; }

void TickRows::add(size_t input, const Batch& rows, bool is_deferred) {
  batches_.push_back({input, rows});
  is_deferred_.push_back(is_deferred);
}

void TickRows::begin(TimestampUs done, TimestampUs until, TimestampUs now) {
  until_ = until;
  auto last = due_.end();  // consecutive rows usually share their tick
  const auto place = [&](const RowPosition& row) {
    if (row.time >= until) return later_.push_back(row);
    const std::pair key(tick_of(row.time), row.batch);
    if (last == due_.end() || last->first != key) last = due_.try_emplace(key).first;
    last->second.push_back(row.row);
  };
  for (const RowPosition& row : std::exchange(later_, {})) place(row);
  std::vector<RowPosition> deferred;
  for (auto batch = static_cast<uint32_t>(kept_batches_); batch < batches_.size(); ++batch) {
    const Chunk& chunk = batches_[batch];
    const columnar::Column& times = *chunk.rows.columns[time_column(sources_[chunk.input])];
    const columnar::Column& stamps = *chunk.rows.columns[hidden_column(sources_[chunk.input], HiddenColumn::kTimestamp)];
    const auto lead_us = leads_us_.find(chunk.input);
    const bool has_lead = lead_us != leads_us_.end();
    for (uint32_t row = 0; row < chunk.rows.rows; ++row) {
      TimestampUs time = times.is_null(row) ? done : times.get<TimestampUs>(row);
      time = streams::PartitionWatermark::plausible_time(
          time, stamps.is_null(row) ? streams::kNoTime : stamps.get<TimestampUs>(row), now);
      if (start_ && !stamps.is_null(row) && stamps.get<TimestampUs>(row) < *start_)
        time = std::min(time, floor_tick(*start_) - 1);
      // A lead does not move a row to before the start.
      if (has_lead) time = std::max(streams::shifted_time(time, -lead_us->second), std::min(time, start_.value_or(done)));
      time = std::max(time, done);
      if (has_lead || !sources_[chunk.input].key.empty()) time = ordered_time(chunk, row, time);
      is_deferred_[batch - kept_batches_] ? deferred.push_back({time, batch, row}) : place({time, batch, row});
    }
  }
  defer(deferred);
}

TimestampUs TickRows::ordered_time(const Chunk& from, uint32_t row, TimestampUs time) {
  if (latest_.empty()) {  // after a start
    deferred_.scan({}, [&](std::string_view key, std::string_view) {
      const auto partition = load_be<int32_t>(reinterpret_cast<const std::byte*>(key.data()) + kTimeBytes + 1);
      latest_[{static_cast<uint8_t>(key[kTimeBytes]), partition}] = time_of(key);
      return true;
    });
  }
  const auto partition = from.rows.columns[hidden_column(sources_[from.input], HiddenColumn::kPartition)]->get<int32_t>(row);
  TimestampUs& latest = latest_.try_emplace({from.input, partition}, time).first->second;
  latest = std::max(latest, time);
  return latest;
}

void TickRows::append_deferred_key(std::string& key, const RowPosition& position) const {
  const Chunk& from = batches_[position.batch];
  const uint32_t row = position.row;
  const streams::SourceDefinition& source = sources_[from.input];
  append_time(key, position.time);
  key += static_cast<char>(from.input);
  append_integer(key, from.rows.columns[hidden_column(source, HiddenColumn::kPartition)]->get<int32_t>(row));
  append_integer(key, from.rows.columns[hidden_column(source, HiddenColumn::kOffset)]->get<int64_t>(row));
  const int64_t weight = from.rows.weight(row);
  if (weight < 0) key += weight == streams::kTruncateWeight && !source.key.empty() ? kTruncation : kRetraction;
  if (weight == streams::kPartialRowWeight && source.time_column) key += kPartialRow;
  if (weight == streams::kTransientRowWeight && source.time_column) key += kTransientRow;
  if (from.rows.origin(row)) key += kWithOrigin;
}

void TickRows::defer(std::span<const RowPosition> rows) {
  constexpr size_t kPrefetchedRows = 128;
  streams::KeyList keys;
  std::string bytes;
  for (; !rows.empty(); rows = rows.subspan(keys.size())) {
    keys.clear();
    for (const RowPosition& row : rows.first(std::min(rows.size(), kPrefetchedRows))) {
      append_deferred_key(keys.next(), row);
      keys.keep();
    }
    deferred_.prefetch(keys.views());
    for (size_t i = 0; i < keys.size(); ++i) {
      const Batch& batch = batches_[rows[i].batch].rows;
      bytes.clear();
      if (const columnar::RowOrigin origin = batch.origin(rows[i].row)) streams::append_sized(bytes, *origin);
      columnar::append_row(bytes, batch, rows[i].row);
      deferred_.put(keys[i], bytes);
    }
  }
}

std::optional<TimestampUs> TickRows::first_deferred_tick() const {
  TimestampUs first = later_.empty() ? INT64_MAX : std::ranges::min(later_, {}, &RowPosition::time).time;
  if (const auto entry = deferred_.first_from({})) first = std::min(first, time_of(entry->key));
  return first != streams::kNoTime && first < INT64_MAX - kTickUs ? std::optional(tick_of(first)) : std::nullopt;
}

TickRows::LastTicks TickRows::last_deferred_ticks() const {
  LastTicks last;
  const auto note = [&](size_t input, TimestampUs time) {
    const TimestampUs tick = tick_of(std::min(time, INT64_MAX - kTickUs));
    last.of_all = std::max(last.of_all, tick);
    if (!sources_[input].key.empty()) last.of_keyed = std::max(last.of_keyed, tick);
  };
  for (const RowPosition& row : later_) note(batches_[row.batch].input, row.time);
  deferred_.scan({}, [&](std::string_view key, std::string_view) {
    note(static_cast<uint8_t>(key[kTimeBytes]), time_of(key));
    return true;
  });
  return last;
}

std::optional<TimestampUs> TickRows::next() const {
  std::optional<TimestampUs> tick;
  if (!due_.empty()) tick = due_.begin()->first.first;
  if (const auto entry = deferred_.first_from({}); entry && time_of(entry->key) < until_)
    tick = std::min(tick.value_or(INT64_MAX), tick_of(time_of(entry->key)));
  return tick;
}

std::optional<TickRows::Chunk> TickRows::take(TimestampUs tick) {
  // The rows of earlier epochs come first, because the last record of a key wins.
  if (std::optional<Chunk> earlier = take_deferred(tick)) return earlier;
  if (due_.empty() || due_.begin()->first.first != tick) return std::nullopt;
  const auto due = due_.extract(due_.begin());
  const Chunk& from = batches_[due.key().second];
  return Chunk{from.input, pick(from.rows, due.mapped())};
}

std::optional<TickRows::Chunk> TickRows::take_deferred(TimestampUs tick) {
  std::vector<std::string> keys;
  std::vector<columnar::RowOrigin> origins;
  std::optional<columnar::BatchBuilder> builder;
  size_t input = 0;
  deferred_.scan({}, [&](std::string_view key, std::string_view row) {
    const auto from = static_cast<size_t>(static_cast<uint8_t>(key[kTimeBytes]));
    if (time_of(key) >= tick || (builder && (builder->is_full() || from != input))) return false;
    input = from;
    if (!builder) builder.emplace(sources_[input].schema);
    if (has_origin(key)) {
      origins.resize(builder->rows());
      origins.push_back(streams::take_sized_origin(row));
    }
    read_stored(row, *builder, deferred_weight(key));
    keys.emplace_back(key);
    return true;
  });
  if (!builder) return std::nullopt;
  for (const std::string& key : keys) deferred_.erase(key);
  Chunk chunk{input, builder->finish()};
  if (!origins.empty()) origins.resize(chunk.rows.rows);
  chunk.rows.origins = std::move(origins);
  return chunk;
}

std::optional<TickRows::Chunk> TickRows::take_early(Range& range) {
  std::vector<std::string> keys;
  columnar::BatchBuilder builder(sources_[range.input].schema);
  size_t scanned = 0;
  deferred_.scan(std::string(range.from), [&](std::string_view key, std::string_view row) {
    if (time_of(key) >= range.end) return false;
    range.from.assign(key).push_back('\0');
    if (static_cast<uint8_t>(key[kTimeBytes]) == range.input) {
      if (has_origin(key)) streams::take_sized(row);  // a row that is early cannot be late
      read_stored(row, builder, deferred_weight(key));
      keys.emplace_back(key);
    }
    return ++scanned < kEarlyRowsScannedMax && !builder.is_full();
  });
  if (scanned == 0) return std::nullopt;
  for (const std::string& key : keys) deferred_.erase(key);
  return Chunk{range.input, builder.finish()};
}

void TickRows::end(size_t bytes_max) {
  WEIR_ASSERT(due_.empty(), due_.size());
  is_deferred_.clear();
  std::vector<Chunk> kept;
  kept_bytes_ = later_.size() * sizeof(RowPosition);
  std::optional<uint32_t> last;
  for (RowPosition& row : later_) {
    if (std::exchange(last, row.batch) != row.batch)
      kept_bytes_ += streams::memory_bytes(kept.emplace_back(std::move(batches_[row.batch])).rows);
    row.batch = static_cast<uint32_t>(kept.size() - 1);
  }
  batches_ = std::move(kept);
  kept_batches_ = batches_.size();
  if (kept_bytes_ > bytes_max || later_.size() > kKeptRowsMax) store();
}

void TickRows::store() {
  WEIR_ASSERT(kept_batches_ == batches_.size(), kept_batches_, batches_.size());
  defer(std::exchange(later_, {}));
  batches_.clear();
  kept_batches_ = kept_bytes_ = 0;
}

void TickRows::visit(size_t input, streams::BufferedInput::Visit visit) const {
  for (size_t batch = 0; batch < batches_.size(); ++batch) {
    if (batches_[batch].input != input) continue;
    std::vector<uint32_t> later;
    for (const RowPosition& row : std::ranges::equal_range(later_, batch, {}, &RowPosition::batch)) later.push_back(row.row);
    visit(batch < kept_batches_ ? pick(batches_[batch].rows, later) : batches_[batch].rows);
  }
  columnar::BatchBuilder rows(sources_[input].schema);
  deferred_.scan_all([&](std::string_view key, std::string_view row) {
    if (static_cast<uint8_t>(key[kTimeBytes]) != input) return true;
    if (has_origin(key)) streams::take_sized(row);
    read_stored(row, rows, deferred_weight(key));
    if (rows.is_full()) visit(rows.finish());
    return true;
  });
  visit(rows.finish());
}

}  // namespace weir::alert
