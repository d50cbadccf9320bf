// Derives the cuts of the tables that one Debezium connector writes, from their recent records. An END marker counts the events
// of its transaction in each table, and the cut follows them once all have arrived. Partitions may be read in any order.
#include <algorithm>
#include <ranges>

#include "weir/base/text.h"
#include "weir/columnar/json/json_envelope.h"
#include "weir/streams/decode/debezium_json.h"
#include "weir/streams/decode/format_decoder.h"
#include "weir/streams/decode/json_members.h"
#include "weir/streams/schema_registries.h"
#include "weir/streams/source/cut_reader.h"
#include "weir/streams/source/topic_bounds.h"

namespace weir::streams {
namespace {

// Performs no I/O.
class TransactionCuts {
 public:
  TransactionCuts(const CutReader::Tables& tables, TimestampMs now) : started_at_(now) {
    for (const auto& [topic, format] : tables) tables_.try_emplace(topic);
  }

  // Call it for the partitions of a table in order. The records before `start` belong to every cut.
  void add_partition(const std::string& topic, Offset start) { tables_.at(topic).partitions.push_back({start}); }

  // `json` is the value of `record`, without Connect's envelope.
  void add_marker(const record::Record& record, std::string_view json) {
    End end{id_in(json), record.offset, record.timestamp, !std::exchange(has_markers_, true) && record.offset > Offset(0)};
    if (end.id == 0 || json_member(json, "status") != R"("END")") return;
    const Result<codec::JsonValue> collections = codec::parse_json(json_member(json, "data_collections"));
    for (size_t i = 0; collections && i < collections->items.size(); ++i) {
      const codec::JsonValue* const counted = &collections->items[i];
      for (const auto& [topic, table] : tables_) {
        if (is_topic_of(topic, std::string(connect_attribute(counted, "data_collection"))))
          end.counts[topic] = parse_integer<int64_t>(connect_attribute(counted, "event_count")).value_or(0);
      }
    }
    ends_.push_back(std::move(end));
  }

  void add_event(const std::string& topic, size_t partition, const record::Record& record, std::string_view json) {
    Table& table = tables_.at(topic);
    const std::string_view transaction = json_member(json, "transaction");
    const Id id = id_in(transaction);
    if (json.starts_with('{')) table.is_flattened = id == 0 && json_member(json, "op").empty();
    time_ = std::max(time_, record.timestamp);
    std::deque<Run>& runs = table.partitions.at(partition).runs;
    if (runs.empty() || runs.back().id != id) runs.push_back({id, {}});
    runs.back().end = record.offset.next();
    const std::optional<int64_t> total_order = parse_integer<int64_t>(json_member(transaction, "total_order"));
    runs.back().last_order = total_order.value_or(INT64_MAX);
    if (id == 0 || passed_.contains(id)) return;
    Events& events = table.events[id][partition];
    const int64_t order = total_order.value_or(events.last_order + 1);
    if (order > events.last_order) events = {events.count + 1, std::min(order, INT64_MAX - 1), record.offset.next()};
  }

  // Passes the complete transactions. `has_read_all`: the tables have just been read to their ends.
  Cut advance(bool has_read_all) {
    for (; !ends_.empty() && (is_complete(ends_.front()) || (has_read_all && is_overdue())); ends_.pop_front())
      pass(ends_.front());
    Cut cut{.time = time_, .tables = {}, .markers = markers_};
    is_waiting_ = false;
    for (auto& [topic, table] : tables_) {
      pass_runs(table, false);
      cut.tables.push_back({.topic = topic, .topic_id = {}, .ends = {}, .has_all_rows = true});
      for (const Partition& partition : table.partitions) {
        cut.tables.back().ends.push_back(partition.end);
        is_waiting_ = is_waiting_ || !partition.runs.empty();
      }
    }
    return cut;
  }
  // Whether any record follows the last cut.
  bool is_waiting() const { return is_waiting_; }

 private:
  using Id = size_t;  // a hash; 0 for no transaction
  struct Run {        // consecutive records of one transaction
    Id id;
    Offset end;
    int64_t last_order = 0;
  };
  struct Partition {
    Offset end;  // of the cut
    std::deque<Run> runs = {};
    Run last = {};  // of the last transaction in the cut
  };
  struct Events {  // of a transaction in one partition, without those that the connector has repeated
    int64_t count = 0;
    int64_t last_order = 0;
    Offset end = Offset(0);
  };
  struct Table {
    std::deque<Partition> partitions;  // their addresses are stable
    std::map<Id, std::map<size_t, Events>> events;
    bool is_flattened = false;  // its events do not name their transaction
  };
  struct End {
    Id id;
    Offset offset;
    TimestampMs time;
    bool began_earlier;                          // than the records that are read
    std::map<std::string, int64_t> counts = {};  // by topic
  };

  // PostgreSQL's IDs are "XID:LSN", with the LSN of each record.
  static Id id_in(std::string_view object) {
    std::string_view id = trim(json_member(object, "id"), "\"");
    if (std::ranges::count(id, ':') == 1 && trim(id, "0123456789") == ":") id = id.substr(0, id.find(':'));
    return id.empty() ? 0 : std::hash<std::string_view>()(id);
  }

  // A topic is PREFIX.SCHEMA.TABLE. The name of a collection may also begin with that of its database.
  static bool is_topic_of(std::string_view topic, const std::string& collection) {
    const std::string_view table = topic.substr(std::min(topic.find('.'), topic.size()));
    return topic.ends_with("." + collection) || (std::ranges::count(table, '.') > 1 && collection.ends_with(table));
  }

  bool is_complete(const End& end) {
    const auto has_arrived = [&](const auto& wanted) {
      int64_t count = 0;
      for (const auto& [partition, events] : tables_.at(wanted.first).events[end.id]) count += events.count;
      return count >= wanted.second || tables_.at(wanted.first).is_flattened;
    };
    return passed_.contains(end.id) || std::ranges::all_of(end.counts, has_arrived);
  }

  // Whether the missing events were filtered or compacted. Waiting alone proves nothing: a stopped connector will send them.
  bool is_overdue() const {
    constexpr TimestampMs kDeliveryMsMax = 60'000;
    constexpr TimestampMs kOutageMsMax = 3'600'000;  // a restart must not end the wait for a connector that is down
    return ends_.front().began_earlier || ends_.front().time < started_at_ - kOutageMsMax ||
           (ends_.size() > 1 && ends_[1].time < std::max<TimestampMs>(ends_.back().time, 0) - kDeliveryMsMax);
  }

  void pass(const End& end) {
    constexpr size_t kPassedIdsMax = 100'000;
    markers_ = end.offset.next();
    if (passed_.try_emplace(end.id).second) passed_in_order_.push_back(end.id);
    for (auto& [topic, table] : tables_) {
      for (const auto& [index, events] : table.events[end.id]) {
        Partition& partition = table.partitions[index];
        partition.end = std::max(partition.end, events.end);
        partition.last = {end.id, events.end, events.last_order};
        passed_[end.id].push_back(&partition);
      }
      table.events.erase(end.id);
      pass_runs(table, true);
    }
    for (; passed_in_order_.size() > kPassedIdsMax; passed_in_order_.pop_front()) passed_.erase(passed_in_order_.front());
  }

  // A restarted connector repeats transactions. A partition is consistent again when it has repeated its last event. The events
  // that first arrive after their END was passed wait only for the next one.
  void pass_runs(Table& table, bool passes_late_events) {
    for (Partition& partition : table.partitions) {
      bool is_repeating = false;
      for (const Run& run : partition.runs) {
        if (run.end <= partition.end) continue;
        const auto passed = passed_.find(run.id);
        if (run.id != 0 && passed == passed_.end()) break;
        if (run.id != 0 && std::ranges::contains(passed->second, &partition))
          is_repeating = run.id != partition.last.id || run.last_order < partition.last.last_order;
        else if (run.id != 0 && !passes_late_events)
          break;
        if (!is_repeating) partition.end = run.end;
      }
      while (!partition.runs.empty() && partition.runs.front().end <= partition.end) partition.runs.pop_front();
    }
  }

  const TimestampMs started_at_;
  std::map<std::string, Table> tables_;
  std::deque<End> ends_;
  std::map<Id, std::vector<const Partition*>> passed_;  // with the partitions that had its events
  std::deque<Id> passed_in_order_;
  bool has_markers_ = false;
  bool is_waiting_ = false;
  Offset markers_ = Offset(0);
  TimestampMs time_ = kNoTimestamp;
};

class TransactionReader final : public CutReader {
 public:
  TransactionReader(client::Cluster& cluster, std::string topic, SchemaRegistries* schemas)
      : CutReader(cluster, std::move(topic)), env_(cluster.environment()), schemas_(schemas) {}

 private:
  // Starts over when the subscribers want other tables.
  Task<Result<void>> follow() override {
    while (!has_ended()) {
      for (const auto& [topic, ends] : std::exchange(ends_, {})) {
        for (const auto& [partition, end] : ends) consumer_.unassign(topic, partition);
      }
      tables_ = wanted_tables();
      has_caught_up_ = false;
      cuts_.emplace(tables_, env_.clock.wall_ms());
      WEIR_CO_TRY(std::optional<TimestampMs> since, co_await start_time());
      for (; std::ranges::equal(wanted_tables() | std::views::keys, tables_ | std::views::keys); since.reset())
        WEIR_CO_CHECK(co_await read_round(since));
    }
    co_return Result<void>();
  }

  Tables wanted_tables() const {
    Tables all;
    for (const auto& [wakeups, tables] : subscribers_) all.insert(tables.begin(), tables.end());
    return all;
  }
  client::Patience patience() { return cluster_.one_attempt({Deadline::never(), stop_.token()}); }
  // A poll does not return for the markers of Kafka's own transactions.
  Deadline soon() const { return Deadline::at(env_.executor.now() + 10ms); }

  // Connect stamps its records in the order of the database, so the last transactions begin after this time in every table.
  Task<Result<TimestampMs>> start_time() {
    constexpr int64_t kLastMarkers = 8;
    constexpr TimestampMs kMarginMs = 10'000;
    const TimestampMs now = env_.clock.wall_ms();
    WEIR_CO_TRY(const auto found, co_await cluster_.refresh({topic_}, patience()));
    if (found.empty()) co_return now - kMarginMs;
    WEIR_CO_TRY(const Offset end, co_await stable_end());
    consumer_.assign(topic_, PartitionIndex(0), {client::Start::Kind::kOffset, std::max<int64_t>(end.value() - kLastMarkers, 0)});
    while (consumer_.position(topic_, PartitionIndex(0)).value_or(Offset(0)) < end) {
      WEIR_CO_TRY(const std::optional<client::ConsumedBatch> batch, co_await consumer_.poll({soon(), stop_.token()}));
      if (batch) co_return std::clamp<TimestampMs>(batch->records.front().timestamp, 0, now) - kMarginMs;
    }
    co_return now - kMarginMs;
  }

  // Also assigns new partitions: from `since`, or else from their beginning.
  Task<Result<void>> find_ends(std::string topic, std::optional<TimestampMs> since) {
    WEIR_CO_TRY(const auto found, co_await cluster_.refresh({topic}, patience()));
    if (found.empty()) co_return Result<void>();
    WEIR_CO_TRY(const LogPositions ends, co_await positions_at_time(&cluster_, topic, std::nullopt, patience()));
    if (topic == topic_ && ends.size() > 1)
      co_return fail(ErrorCode::kInvalidArgument,
                     "transactions have no order in several partitions; use one, or set transaction_topic = ''");
    Result<LogPositions> starts = LogPositions();
    if (since) starts = co_await positions_at_time(&cluster_, topic, since, patience());
    WEIR_CO_CHECK(starts);
    for (const auto& [partition, end] : ends) {
      if (!ends_[topic].insert_or_assign(partition, end).second) continue;
      const Offset start = std::max((*starts)[partition].next, Offset(0));
      consumer_.assign(topic, partition, {client::Start::Kind::kOffset, start.value()});
      if (topic != topic_) cuts_->add_partition(topic, start);
    }
    co_return Result<void>();
  }

  // Reads all topics to their ends, and then follows them for a second, or until the next subscription.
  Task<Result<void>> read_round(std::optional<TimestampMs> since) {
    const uint64_t subscription = subscriptions_;
    WEIR_CO_CHECK(co_await find_ends(topic_, since));
    for (const auto& [topic, format] : tables_) WEIR_CO_CHECK(co_await find_ends(topic, since));
    for (const auto& [topic, ends] : ends_) {
      for (const auto& [partition, end] : ends) {
        while (consumer_.position(topic, partition).value_or(Offset(0)) < end.next) WEIR_CO_CHECK(co_await read_events(soon()));
      }
    }
    has_caught_up_ = true;
    advance(true);
    set_current(subscription);
    for (const MonoTime next = env_.executor.now() + 1s; subscription == subscriptions_ && env_.executor.now() < next;)
      WEIR_CO_CHECK(co_await read_events(Deadline::at(next)));
    co_return Result<void>();
  }

  Task<Result<void>> read_events(Deadline deadline) {
    WEIR_CO_TRY(const std::optional<client::ConsumedBatch> batch, co_await consumer_.poll({deadline, stop_.token()}));
    if (has_ended()) co_return fail(ErrorCode::kCancelled);
    if (!batch || tables_.empty()) co_return Result<void>();
    const RecordFormat& format = *(batch->topic == topic_ ? tables_.begin()->second : tables_.at(batch->topic));
    std::string converted;
    for (const record::Record& record : batch->records) {
      std::string_view json = as_text(record.value.value_or(ByteView()));
      if (const int32_t id = schema_id_of(json); id > 0 && format.uses_registry() && schemas_ != nullptr) {
        const Result<RegisteredSchema> found = co_await schemas_->by_id(format.registry, id, patience());
        if (!found && found.error().code() != ErrorCode::kNotFound) co_return fail(found.error());
        json = converted = found ? found->schema->to_json(json.substr(1 + sizeof id)).value_or("") : "";
      }
      json = columnar::unwrap_json(json, {});
      if (batch->topic == topic_)
        cuts_->add_marker(record, json);
      else
        cuts_->add_event(batch->topic, static_cast<size_t>(batch->partition.value()), record, json);
    }
    advance(false);
    co_return Result<void>();
  }

  void advance(bool has_read_all) {
    Cut cut = cuts_->advance(has_read_all);
    const bool has_new_end = last_ == nullptr || cut.markers != last_->markers;
    if (has_new_end || !cuts_->is_waiting()) advanced_at_ = env_.executor.now();
    is_stalled_ = env_.executor.now() > advanced_at_ + 5s;
    if (!has_caught_up_ || (!has_new_end && cut.tables == last_->tables)) return;
    // Microseconds, so that the numbers exceed those of an earlier reader, whose last cut a paused view may still have.
    constexpr int64_t kSecond = 1'000'000;
    cut.number = std::max(last_ != nullptr ? last_->number + 1 : 0, env_.clock.wall_ms() * 1000);
    cut.marked = last_ != nullptr && last_->marked / kSecond == cut.number / kSecond ? last_->marked : cut.number;
    last_ = std::make_shared<const Cut>(std::move(cut));
    if (last_->marked == last_->number) last_marked_ = last_;
    notify();
  }

  runtime::Environment& env_;
  SchemaRegistries* schemas_;
  Tables tables_;
  std::map<std::string, LogPositions> ends_;  // of the assigned partitions
  std::optional<TransactionCuts> cuts_;
  bool has_caught_up_ = false;  // before that, a cut may precede the stored position of a job
  MonoTime advanced_at_;
};

}  // namespace

std::shared_ptr<CutReader> make_cut_reader(client::Cluster& cluster, const std::string& topic, SchemaRegistries* schemas) {
  if (topic.starts_with(kCheckpointTopicPrefix)) return std::make_shared<CutReader>(cluster, topic);
  return std::make_shared<TransactionReader>(cluster, topic, schemas);
}

}  // namespace weir::streams
