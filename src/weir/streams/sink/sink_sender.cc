#include "weir/streams/sink/sink_sender.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/client/admin.h"
#include "weir/streams/job/job.h"
#include "weir/streams/sink/sink_topic.h"

namespace weir::streams {

using client::Patience;
using runtime::Task;

namespace {

constexpr size_t kSinkBatchBytesMax = 512 << 10;
constexpr Duration kAskTimeMax = 60s;
constexpr int kFailuresToldAfter = 3;

// The broker does not have the batch and will not take it from this producer: it has lost count of it, or never knew it.
bool has_lost_count(ErrorCode code) {
  return code == ErrorCode::kOutOfOrderSequenceNumber || code == ErrorCode::kUnknownProducerId ||
         code == ErrorCode::kInvalidProducerEpoch || code == ErrorCode::kInvalidProducerIdMapping;
}

}  // namespace

SinkSender::SinkSender(runtime::Environment& env, client::Cluster& cluster, TopicSink& sink, Job& job, bool planted_blind)
    : env_(env),
      cluster_(cluster),
      sink_(sink),
      outbox_(*sink.batches()),
      job_(job),
      planted_blind_(planted_blind),
      producer_(cluster, sink.definition().topic) {}

void SinkSender::note(const Error& error) {
  const bool is_known = trouble_ && trouble_->message() == error.message();
  trouble_ = error;
  if (!is_known) env_.log.warning("sink {} waits: {}", sink_.name(), error.describe());
}

Task<void> SinkSender::run(runtime::StopToken stop) {
  while (!stop.stop_requested()) {
    const Result<void> ended = co_await send_all(stop);
    if (stop.stop_requested()) co_return;
    const bool passes = client::reaction_to(ended.error().code()) != client::Reaction::kFail;
    if (!passes || ++failures_ >= kFailuresToldAfter) note(ended.error());
    const Duration pause = passes ? cluster_.options().retry_backoff.after(std::max(1, failures_)) : kRefusedPause;
    (void)co_await sleep_until(env_.executor, env_.executor.now() + pause, stop);
  }
}

Task<Result<void>> SinkSender::look(Patience patience) {
  std::map<PartitionIndex, Offset> from;
  for (const SinkOutbox::Parcel& parcel : outbox_.next()) from[parcel.partition] = outbox_.safe_offset(parcel.partition);
  if (from.empty()) co_return Result<void>();
  WEIR_CO_TRY(const auto tails, co_await producer_.read_tails(std::move(from), patience));
  for (bool any = true; any;) {
    any = false;
    for (const SinkOutbox::Parcel& parcel : outbox_.next()) {
      const auto tail = tails.find(parcel.partition);
      const std::optional<Offset> behind = tail == tails.end() ? std::nullopt : tail->second.offset_after(parcel.bytes);
      if (!behind) continue;
      // Others of the producer may lie before it, and were settled with the same place: it only ever moves on.
      outbox_.settled(parcel, *behind);
      any = true;
    }
  }
  job_.wake();
  co_return Result<void>();
}

Task<Result<void>> SinkSender::open(Patience patience) {
  const std::string& name = sink_.definition().topic;
  WEIR_CO_TRY(const client::TopicPtr topic, co_await cluster_.topic(name, patience));
  WEIR_CO_TRY(const client::ProducerIdentity identity, co_await client::new_producer_identity(cluster_, patience));
  client::Admin admin(cluster_);
  WEIR_CO_TRY(const std::vector<client::PartitionOffset> ends, co_await admin.list_offsets(name, {}, client::kLatest, patience));
  SinkOutbox::Writer writer{.identity = identity, .topic = topic->id, .ends = {}, .batch_bytes = kSinkBatchBytesMax};
  writer.ends.resize(topic->partitions.size(), Offset(0));
  for (const client::PartitionOffset& end : ends) {
    const auto at = static_cast<size_t>(end.partition.value());
    if (at < writer.ends.size()) writer.ends[at] = end.offset;
  }
  // Who may not see the limit has the brokers' own in mind, which is above ours.
  const std::optional<size_t> limit = co_await client::batch_bytes_max(cluster_, name, patience);
  if (limit && *limit > 0) writer.batch_bytes = std::min(writer.batch_bytes, *limit);
  outbox_.open(std::move(writer));
  job_.wake();
  co_return Result<void>();
}

Result<void> SinkSender::take(const Parcels& parcels, const std::vector<client::ReplayProducer::BatchResult>& answers) {
  std::optional<Error> worst;
  for (size_t i = 0; i < parcels.size(); ++i) {
    const client::ReplayProducer::BatchResult& answer = answers[i];
    if (answer.code == ErrorCode::kNone || answer.code == ErrorCode::kDuplicateSequenceNumber) {
      outbox_.settled(parcels[i], answer.next);
    } else if (has_lost_count(answer.code)) {
      if (lost_.empty()) lost_up_to_ = outbox_.last_number();
      lost_.insert(parcels[i].partition);
    } else if (!worst || !answer.is_retriable()) {
      const std::string what = answer.message.empty() ? std::string(name_of(answer.code)) : answer.message;
      worst = Error(answer.code,
                    fmt::format("{}-{} does not take a batch: {}", sink_.definition().topic, parcels[i].partition, what));
    }
  }
  job_.wake();
  if (worst) return fail(*worst);
  return {};
}

// Ends with an error only.
Task<Result<void>> SinkSender::send_all(runtime::StopToken stop) {
  const auto patience = [&] { return Patience{Deadline::at(env_.executor.now() + kAskTimeMax), stop}; };
  WEIR_CO_CHECK(co_await topic_of_sink(cluster_, sink_.definition(), outbox_.topic(), patience()));
  if (!planted_blind_) WEIR_CO_CHECK(co_await look(patience()));
  if (planted_blind_ && !outbox_.is_open()) WEIR_CO_CHECK(co_await open(patience()));
  for (;;) {
    Parcels parcels = outbox_.next();
    if (!lost_.empty()) {
      std::erase_if(parcels,
                    [&](const SinkOutbox::Parcel& one) { return one.number > lost_up_to_ || lost_.contains(one.partition); });
    }
    if (parcels.empty()) {
      // What the topic does not hold begins anew: no broker takes it under its old number any more.
      if (!lost_.empty()) WEIR_CO_CHECK(co_await look(patience()));
      if (!lost_.empty() || !outbox_.is_open()) WEIR_CO_CHECK(co_await open(patience()));
      lost_.clear();
      failures_ = 0;
      trouble_.reset();
      WEIR_CO_CHECK(co_await outbox_.news().wait(env_.executor, Deadline::never(), stop));
      continue;
    }
    std::vector<client::ReadyBatch> batches;
    for (const SinkOutbox::Parcel& parcel : parcels) batches.push_back({parcel.partition, parcel.bytes});
    const auto answers = co_await producer_.send(std::move(batches), patience());
    WEIR_CO_CHECK(take(parcels, answers));
  }
}

}  // namespace weir::streams
