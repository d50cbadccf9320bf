#include "weir/engine/query/topic_scans.h"

#include "weir/streams/source/decoded_chunk.h"
#include "weir/streams/source/topic_bounds.h"

namespace weir::engine {
namespace {

constexpr size_t kBoundedPartitionsMax = 2048;  // of all TimeBounds; each takes up to 8 KiB
constexpr int64_t kTailOffsetsMin = 256;        // per partition
constexpr int64_t kTailGrowth = 8;
constexpr Duration kTailStartTimeMax = 5s;

streams::ScanRange range_within(const streams::SourceDefinition& source, const sql::ScanBounds& bounds) {
  streams::ScanRange wanted = bounds.range();
  if (source.range.since_ms) {
    wanted.since_ms = std::max(*source.range.since_ms, wanted.since_ms.value_or(0));
    wanted.offset.reset();
  }
  return wanted;
}

}  // namespace

Task<Result<void>> TopicScans::read(QueryRun* query, std::vector<streams::SourceDefinition> sources, QueryControl* control) {
  std::vector<sql::SourceScan> scans;
  const auto plan = [&] {
    scans = sql::plan_source_scans(query->statement(), sources);
    return Result<void>();
  };
  WEIR_CO_CHECK(co_await control->run_once(plan));
  std::vector<NthTime> limits;
  for (size_t i = 0; i < sources.size(); ++i) {
    // A cut, which keeps the tables of a database consistent, needs the ends of all partitions.
    if (!sources[i].checkpoint_topic.empty() && sources.size() > 1) scans[i].bounds = {.timestamp = scans[i].bounds.timestamp};
    std::optional<NthTime> nth = co_await narrow(&sources[i], &scans[i], query, control);
    if (nth) limits.push_back(std::move(*nth));
  }
  const Result<void> done = co_await query->read(&context_.cluster, &context_.schemas, std::move(sources), nullptr);
  for (auto& [name, noted] : query->time_bounds()) {
    std::erase_if(known_, [&](const TimeBounds& old) { return old.topic == noted.topic && old.decoding == noted.decoding; });
    known_.push_front(std::move(noted));
  }
  size_t partitions = 0;
  std::erase_if(known_, [&](const TimeBounds& one) { return (partitions += one.partitions.size()) > kBoundedPartitionsMax; });
  WEIR_CO_CHECK(done);
  // Records are only ever removed from those offsets, so the scan has seen all that are still there.
  for (const NthTime& nth : limits) {
    WEIR_CO_TRY(const int64_t time, co_await read_nth_time(nth.ends, nth.query, control));
    if (time >= nth.time) continue;
    co_return fail(SqlState::kSnapshotTooOld,
                   fmt::format("the latest records of topic \"{}\" were removed during the query; run it again", nth.ends.topic));
  }
  co_return Result<void>();
}

TimeBounds TopicScans::known_bounds(const streams::SourceDefinition& source, const client::Topic& topic) const {
  const size_t time = source.time_column.value_or(hidden_column(*source.schema, streams::HiddenColumn::kTimestamp));
  TimeBounds bounds{topic.id, streams::decoding_text(source), time};
  for (const TimeBounds& old : known_) {
    if (old.topic == bounds.topic && old.decoding == bounds.decoding) bounds.partitions = old.partitions;
  }
  bounds.partitions.resize(topic.partitions.size());
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    if (bounds.partitions[i].epoch != topic.partitions[i].leader_epoch) bounds.partitions[i] = {topic.partitions[i].leader_epoch};
  }
  return bounds;
}

Task<std::optional<TopicScans::NthTime>> TopicScans::narrow(streams::SourceDefinition* source, sql::SourceScan* scan,
                                                            QueryRun* query, QueryControl* control) {
  const streams::SourceDefinition whole = *source;
  source->range = range_within(whole, scan->bounds);
  if (!whole.key.empty() || !whole.checkpoint_topic.empty() || (!whole.time_column && !scan->latest)) co_return std::nullopt;
  const Result<StableRange> log =
      co_await read_stable_range(&context_.cluster, rpc::Lane::kQuick, whole.topic, {}, control->token());
  if (!log || log->topic->id.is_zero()) co_return std::nullopt;  // the scan reports errors
  TimeBounds known = known_bounds(whole, *log->topic);
  std::optional<NthTime> nth;
  if (scan->latest) {
    sql::ValueRange& times = scan->latest->is_by_timestamp ? scan->bounds.timestamp : scan->bounds.event_time;
    times.has_null = times.has_null && scan->latest->has_nulls_first;
    // Brokers can find neither an event time nor the records without a timestamp.
    const auto is_noted = [](const TimeBounds::Partition& one) { return !one.blocks.empty(); };
    if ((scan->latest->is_by_timestamp && !times.has_null) || std::ranges::any_of(known.partitions, is_noted)) {
      nth = co_await find_nth_time(*source, &scan->latest->nth_time, *log, control);
      if (nth) times.low = std::max(times.low, nth->time);
      source->range = range_within(whole, scan->bounds);
    }
  }
  source->range.skipped = known.outside(scan->bounds);
  if (!source->range.offset && source->range.since_ms == whole.range.since_ms)
    query->time_bounds()[whole.name] = std::move(known);
  co_return nth;
}

Task<std::optional<TopicScans::NthTime>> TopicScans::find_nth_time(streams::SourceDefinition source,
                                                                   const sql::SelectRows* nth_time, StableRange log,
                                                                   QueryControl* control) {
  streams::ScanRange& range = source.range;
  if (range.since_ms) {
    const client::Patience patience{Deadline::at(context_.env.executor.now() + kTailStartTimeMax), control->token()};
    const auto starts = co_await streams::positions_at_time(&context_.cluster, source.topic, range.since_ms, patience);
    if (!starts || starts->size() != log.starts.size()) co_return std::nullopt;
    for (const auto& [partition, start] : *starts) log.starts[static_cast<size_t>(partition.value())] = start.next;
  }
  int64_t longest = 0;
  for (size_t i = 0; i < log.ends.size(); ++i) {
    log.ends[i] = std::min(log.ends[i], Offset(range.end.value_or(INT64_MAX)));
    longest = std::max(longest, log.ends[i].value() - std::max(log.starts[i].value(), range.offset.value_or(0)));
  }
  const auto share = static_cast<int64_t>(std::min<uint64_t>(nth_time->offset / log.ends.size(), INT32_MAX));
  for (int64_t tail = kTailOffsetsMin + 2 * share; tail <= longest / kTailGrowth; tail *= kTailGrowth) {
    range.skipped = {.topic = log.topic->id};
    for (const Offset end : log.ends)
      range.skipped.partitions.push_back({{0, std::max<int64_t>(end.value() - tail, 0)}, {end.value(), INT64_MAX}});
    const Result<int64_t> time = co_await read_nth_time(source, nth_time, control);
    if (!time) break;
    if (*time == INT64_MIN) continue;
    co_return NthTime{std::move(source), nth_time, *time};
  }
  co_return std::nullopt;
}

Task<Result<int64_t>> TopicScans::read_nth_time(streams::SourceDefinition ends, const sql::SelectRows* nth_time,
                                                QueryControl* control) {
  QueryRun probe(context_.env, *nth_time, *control, {});
  WEIR_CO_CHECK(co_await probe.read(&context_.cluster, &context_.schemas, std::vector(1, ends), nullptr));
  WEIR_CO_CHECK(co_await probe.finish());
  const std::optional<columnar::Batch> row = probe.take();
  co_return row ? row->columns.front()->get<int64_t>(0) : INT64_MIN;
}

}  // namespace weir::engine
