#include "weir/engine/failover/status_topic.h"

#include <algorithm>
#include <utility>

#include "weir/base/backoff.h"
#include "weir/client/admin.h"
#include "weir/client/consumer.h"
#include "weir/client/producer.h"

namespace weir::engine {
namespace {

constexpr PartitionIndex kStatusPartition{0};
constexpr size_t kStatusReplicas = 3;
constexpr Duration kStatusFetchWait = 2s;
// A paused broker does not respond at all, so the leader is looked up again after this time.
constexpr Duration kStatusRequestTimeMax = 4s;
constexpr Duration kStatusSilenceMax = 10s;
constexpr Backoff kStatusBackoff{.first = 50ms, .max = 1s};

}  // namespace

const StatusTopic::Workload* StatusTopic::find(std::string_view workload) const {
  const auto found = workloads_.find(workload);
  return !is_loaded_ || found == workloads_.end() ? nullptr : &found->second;
}

bool StatusTopic::is_unavailable() const { return heard_at_ && now() > *heard_at_ + kStatusSilenceMax; }

runtime::Task<void> StatusTopic::run(runtime::StopToken stop) {
  heard_at_ = now();
  std::optional<MonoTime> logged_for;
  for (Duration delay = kStatusBackoff.first;; delay = kStatusBackoff.next(delay)) {
    const MonoTime heard_before = *heard_at_;
    const Result<void> ended = co_await follow(stop);
    if (stop.stop_requested()) co_return;
    if (*heard_at_ > heard_before) delay = kStatusBackoff.first;
    const ErrorCode code = ended.error().code();
    if (code == ErrorCode::kOffsetOutOfRange || code == ErrorCode::kUnknownTopicId) id_.reset();
    if (is_unavailable() && std::exchange(logged_for, heard_at_) != heard_at_)
      cluster_.environment().log.warning("cannot read the status of SQL jobs in topic {}: {}", name_, ended.error().describe());
    cluster_.forget(name_);
    (void)co_await runtime::sleep_until(cluster_.environment().executor, now() + delay, stop);
  }
}

runtime::Task<Result<Uuid>> StatusTopic::find_or_create(client::Patience patience) {
  WEIR_CO_TRY(const std::vector<client::TopicPtr> found, co_await cluster_.refresh({name_}, patience));
  if (!found.empty()) co_return found.front()->id;
  client::NewTopic topic{.name = name_,
                         .partitions = 1,
                         .replication_factor = static_cast<int16_t>(std::min(cluster_.brokers().size(), kStatusReplicas)),
                         .configs = {{"cleanup.policy", "compact"},
                                     {"segment.bytes", "4194304"},
                                     {"delete.retention.ms", "3600000"},
                                     {"message.timestamp.type", "LogAppendTime"},
                                     {"min.insync.replicas", "1"}}};
  client::Admin admin(cluster_);
  WEIR_CO_TRY(const client::CreatedTopic created, co_await admin.create_topic(std::move(topic), false, patience));
  co_return created.id;
}

// Ends only with an error.
runtime::Task<Result<void>> StatusTopic::follow(runtime::StopToken stop) {
  const client::Patience patience{Deadline::at(now() + kStatusRequestTimeMax), stop};
  WEIR_CO_TRY(const Uuid id, co_await find_or_create(patience));
  client::Admin admin(cluster_);
  WEIR_CO_TRY(const std::vector<client::PartitionOffset> ends,
              co_await admin.list_offsets(name_, {kStatusPartition}, client::kLatest, patience));
  if (std::exchange(id_, id) != id) {
    workloads_.clear();
    next_ = Offset(0);
    written_ = kNoOffset;
    is_loaded_ = false;
  }
  client::Consumer consumer(cluster_, {.wait_max = kStatusFetchWait, .reset = {}, .keeps_to_its_log = true, .passes_gaps = true});
  consumer.assign(name_, kStatusPartition, {.kind = client::Start::Kind::kOffset, .value = next_.value(), .topic_id = id});
  const Result<void> ended = co_await consume(&consumer, ends.empty() ? Offset(0) : ends.front().offset, stop);
  co_await consumer.close();
  co_return ended;
}

runtime::Task<Result<void>> StatusTopic::consume(client::Consumer* consumer, Offset end, runtime::StopToken stop) {
  heard_at_ = now();
  for (bool has_records = false;;) {
    const std::optional<MonoTime> end_heard = consumer->end_heard(name_, kStatusPartition);
    heard_at_ = has_records ? now() : std::max(*heard_at_, end_heard.value_or(*heard_at_));
    const bool was_loaded = std::exchange(is_loaded_, is_loaded_ || next_ >= end || end_heard);
    if (is_loaded_ && (has_records || !was_loaded)) on_change_();
    const MonoTime deadline = *heard_at_ + kStatusRequestTimeMax;
    if (now() >= deadline) co_return fail(consumer->trouble().value_or(Error(ErrorCode::kDeadlineExceeded)));
    WEIR_CO_TRY(const std::optional<client::ConsumedBatch> batch, co_await consumer->poll({Deadline::at(deadline), stop}));
    has_records = batch.has_value();
    if (!batch) continue;
    for (const record::Record& record : batch->records) {
      if (record.key) apply(record.offset, as_text(*record.key), record.value);
      next_ = Offset(record.offset.value() + 1);
    }
  }
}

void StatusTopic::apply(Offset offset, std::string_view key, std::optional<ByteView> value) {
  const size_t separator = key.find('\n');
  if (separator == std::string_view::npos) return;
  const std::string member(key.substr(0, separator));
  const auto entry = workloads_.try_emplace(std::string(key.substr(separator + 1))).first;
  Workload& workload = entry->second;
  if (member.empty()) {
    workload.request = value ? offset.value() : -1;
    workload.flushed_sink = as_text(value.value_or(ByteView()));
  } else if (value) {
    // An unreadable report counts as an empty one, which its member replaces.
    const ReportPtr report = std::make_shared<const JobReport>(decode_report(*value).value_or(JobReport()));
    workload.reports[member] = report;
    if (report->is_running) workload.last_running = report;
  } else {
    workload.reports.erase(member);
  }
  if (workload.reports.empty() && workload.request < 0) workloads_.erase(entry);
}

runtime::Task<Result<Offset>> StatusTopic::write(std::vector<Record> records, runtime::StopToken stop) {
  const client::Patience patience{Deadline::at(now() + kStatusRequestTimeMax), stop};
  const std::optional<Uuid> id = id_;
  client::Producer producer(cluster_, {.idempotent = false,
                                       .linger = 0ms,
                                       .batch_bytes = 512 << 10,
                                       .compression_level = {},
                                       .in_flight_max = 1,
                                       .on_deleted_topic = client::ProducerOptions::OnDeletedTopic::kFail,
                                       .transactional_id = {}});
  std::vector<client::Delivery> deliveries;
  Result<Offset> last = kNoOffset;
  for (size_t i = 0; last && i < records.size(); ++i) {
    const std::string key = records[i].member + '\n' + records[i].workload;
    client::OutRecord record{.topic = name_, .partition = kStatusPartition, .key = as_bytes(key), .value = {}, .headers = {}};
    if (records[i].value) record.value = ByteView(*records[i].value);
    Result<client::Delivery> sent = co_await producer.send(record, patience);
    if (sent)
      deliveries.push_back(std::move(*sent));
    else
      last = fail(sent.error());
  }
  for (size_t i = 0; last && i < deliveries.size(); ++i) {
    const Result<client::Stored> stored = co_await deliveries[i].wait(cluster_.environment().executor, patience);
    last = stored ? Result<Offset>(stored->offset) : fail(stored.error());
  }
  co_await producer.close();
  if (!last) cluster_.forget(name_);
  if (last && id == id_) written_ = std::max(written_, *last);
  co_return last;
}

const JobReport* StatusTopic::report(std::string_view workload, std::string_view member) const {
  const Workload* const known = find(workload);
  if (known == nullptr) return nullptr;
  const auto found = known->reports.find(member);
  return found == known->reports.end() ? nullptr : found->second.get();
}

}  // namespace weir::engine
