// A fake broker that serves in-memory topics over the Kafka protocol, on a simulated machine. For *_test.cc files only; tests/sim
// runs jobs against the real broker.
//
//   SourceServer server(world.add_node("broker"));
//   server.create("shop", 2);
//   server.append("shop", 0, {"{\"user\": 1}"});   // one batch
//
// The broker has ID 1. A Fetch without records waits for up to its max_wait_ms.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "weir/protocol/api_versions.h"
#include "weir/protocol/fetch.h"
#include "weir/protocol/frame.h"
#include "weir/protocol/list_offsets.h"
#include "weir/protocol/metadata.h"
#include "weir/record/builder.h"
#include "weir/runtime/event.h"
#include "weir/runtime/sim/world.h"

namespace weir::streams {

class SourceServer {
 public:
  static constexpr uint16_t kPort = 9092;
  static constexpr size_t kPartitionBytesMax = 256 << 10;

  struct Log {
    struct Stored {
      int64_t end;
      SharedBytes bytes;
      int64_t timestamp_ms;
    };
    int64_t start = 0;
    int64_t end = 0;
    std::optional<int64_t> open_from;    // the first offset of an open transaction: reads stop there
    std::optional<int64_t> lagging_end;  // the high watermark in fetch responses, as from a new leader
    LeaderEpoch epoch{0};
    std::map<int64_t, Stored> batches;  // by first offset
  };
  struct Topic {
    Uuid id;
    std::vector<Log> partitions;
    ErrorCode metadata_error = ErrorCode::kNone;
  };

  explicit SourceServer(runtime::SimNode& machine) : machine_(machine) { machine.spawn(&listen, this); }

  void create(const std::string& name, size_t partitions = 1) { topics_[name] = {{1, ++ids_}, std::vector<Log>(partitions)}; }
  void remove(const std::string& name) { topics_.erase(name); }
  Topic& topic(const std::string& name) { return topics_.at(name); }

  // Appends one batch. An empty value becomes a tombstone.
  void append(const std::string& topic, size_t partition, const std::vector<std::string>& values) {
    Log& log = topics_.at(topic).partitions.at(partition);
    record::BatchBuilder builder({.base_offset = Offset(log.end), .leader_epoch = log.epoch});
    for (const std::string& value : values) {
      builder.add(machine_.clock().wall_ms(), std::nullopt, value.empty() ? std::nullopt : std::optional(as_bytes(value)));
    }
    const int64_t first = log.end;
    log.end += static_cast<int64_t>(values.size());
    log.batches[first] = {log.end, SharedBytes::copy_of(*std::move(builder).build(codecs_)), machine_.clock().wall_ms()};
    wakeups_.notify_all();
  }
  // Appends one record with a key and a timestamp. An empty value becomes a tombstone.
  void append_keyed(const std::string& topic, size_t partition, int64_t timestamp_ms, std::string_view key,
                    std::string_view value) {
    Log& log = topics_.at(topic).partitions.at(partition);
    record::BatchBuilder builder({.base_offset = Offset(log.end), .leader_epoch = log.epoch});
    builder.add(timestamp_ms, as_bytes(key), value.empty() ? std::nullopt : std::optional(as_bytes(value)));
    const int64_t first = log.end++;
    log.batches[first] = {log.end, SharedBytes::copy_of(*std::move(builder).build(codecs_)), timestamp_ms};
    wakeups_.notify_all();
  }

 private:
  static runtime::Task<void> listen(SourceServer* self) {
    auto listener = co_await self->machine_.environment().network.listen({"", kPort});
    runtime::TaskGroup connections(self->machine_.executor());
    for (;;) {
      auto stream = co_await (*listener)->accept();
      if (!stream) co_return;
      connections.spawn(&serve, self, std::shared_ptr<runtime::Stream>(std::move(*stream)));
    }
  }
  static runtime::Task<void> serve(SourceServer* self, std::shared_ptr<runtime::Stream> stream) {
    (void)co_await self->serve_requests(stream.get());
    stream->close();
  }
  static runtime::Task<Result<void>> read_all(runtime::Stream* stream, MutableBytes into) {
    while (!into.empty()) {
      WEIR_CO_TRY(const size_t count, co_await stream->read_some(into));
      if (count == 0) co_return fail(ErrorCode::kConnectionClosed);
      into = into.subspan(count);
    }
    co_return Result<void>();
  }
  runtime::Task<Result<void>> serve_requests(runtime::Stream* stream) {
    for (;;) {
      std::byte size_bytes[protocol::kFrameSizeBytes];
      WEIR_CO_CHECK(co_await read_all(stream, size_bytes));
      Bytes frame(static_cast<size_t>(load_be<int32_t>(size_bytes)));
      WEIR_CO_CHECK(co_await read_all(stream, frame));
      WEIR_CO_TRY(const protocol::RequestHead head, protocol::read_request_head(frame));
      WEIR_CO_TRY(const std::vector<SharedBytes> response, co_await this->respond(&head, ByteView(frame).subspan(head.body_at)));
      std::vector<ByteView> parts;
      for (const SharedBytes& slice : response) parts.push_back(slice.view());
      WEIR_CO_CHECK(co_await stream->write_all(parts));
    }
  }

  runtime::Task<Result<std::vector<SharedBytes>>> respond(const protocol::RequestHead* head, ByteView body) {
    const int16_t version = head->api_version;
    if (head->api_key == 18) {
      protocol::ApiVersionsResponse response;
      for (const auto& [key, last] : std::map<int16_t, int16_t>{{1, 12}, {2, 7}, {3, 12}, {18, 3}})
        response.api_keys.push_back({key, 0, last});
      response.error_code = version > 3 ? ErrorCode::kUnsupportedVersion : ErrorCode::kNone;
      co_return protocol::response_frame(response, version > 3 ? int16_t{0} : version, head->correlation_id);
    }
    if (head->api_key == 3) {
      WEIR_CO_TRY(const auto request, protocol::decode<protocol::MetadataRequest>(body, version));
      co_return protocol::response_frame(metadata(request), version, head->correlation_id);
    }
    if (head->api_key == 2) {
      WEIR_CO_TRY(const auto request, protocol::decode<protocol::ListOffsetsRequest>(body, version));
      co_return protocol::response_frame(offsets(request), version, head->correlation_id);
    }
    WEIR_CO_TRY(const auto request, protocol::decode<protocol::FetchRequest>(body, version));
    const Deadline deadline = Deadline::at(machine_.executor().now() + std::chrono::milliseconds(request.max_wait_ms));
    for (;;) {
      bool is_empty = true;
      const protocol::FetchResponse response = records(request, is_empty);
      if (!is_empty) co_return protocol::response_frame(response, version, head->correlation_id);
      const Result<void> woken = co_await wakeups_.wait(machine_.executor(), deadline);
      if (!woken) co_return protocol::response_frame(response, version, head->correlation_id);
    }
  }

  protocol::MetadataResponse metadata(const protocol::MetadataRequest& request) const {
    protocol::MetadataResponse response;
    response.brokers.push_back({.node_id = BrokerId(1), .host = machine_.name(), .port = kPort});
    for (const auto& requested : request.topics.value_or(std::vector<protocol::MetadataRequest::MetadataRequestTopic>())) {
      auto& topic = response.topics.emplace_back();
      topic.name = requested.name;
      const auto found = topics_.find(*requested.name);
      topic.error_code = found == topics_.end() ? ErrorCode::kUnknownTopicOrPartition : found->second.metadata_error;
      if (topic.error_code != ErrorCode::kNone) continue;
      topic.topic_id = found->second.id;
      for (size_t i = 0; i < found->second.partitions.size(); ++i) {
        auto& partition = topic.partitions.emplace_back();
        partition.partition_index = PartitionIndex(static_cast<int32_t>(i));
        partition.leader_id = BrokerId(1);
        partition.leader_epoch = found->second.partitions[i].epoch;
      }
    }
    return response;
  }

  const Log* log(const std::string& topic, PartitionIndex partition) const {
    const auto found = topics_.find(topic);
    const auto index = static_cast<size_t>(partition.value());
    return found == topics_.end() || index >= found->second.partitions.size() ? nullptr : &found->second.partitions[index];
  }

  static Offset offset_at(const Log& log, int64_t timestamp_ms) {
    if (timestamp_ms < 0) return Offset(timestamp_ms == -2 || timestamp_ms == -4 ? log.start : log.end);
    for (const auto& [first, stored] : log.batches) {
      if (first >= log.start && stored.timestamp_ms >= timestamp_ms) return Offset(first);
    }
    return kNoOffset;
  }

  protocol::ListOffsetsResponse offsets(const protocol::ListOffsetsRequest& request) const {
    protocol::ListOffsetsResponse response;
    for (const auto& topic : request.topics) {
      auto& out = response.topics.emplace_back();
      out.name = topic.name;
      for (const auto& requested : topic.partitions) {
        auto& partition = out.partitions.emplace_back();
        partition.partition_index = requested.partition_index;
        const Log* const log = this->log(topic.name, requested.partition_index);
        if (log == nullptr)
          partition.error_code = ErrorCode::kUnknownTopicOrPartition;
        else if (requested.timestamp == -1 && request.isolation_level == 1)
          partition.offset = Offset(log->open_from.value_or(log->end));
        else
          partition.offset = offset_at(*log, requested.timestamp);
        // The largest timestamp is never returned, as if its record were above the high watermark.
        if (log != nullptr && requested.timestamp >= 0 && partition.offset != kNoOffset)
          partition.timestamp = log->batches.at(partition.offset.value()).timestamp_ms;
      }
    }
    return response;
  }

  protocol::FetchResponse records(const protocol::FetchRequest& request, bool& is_empty) const {
    protocol::FetchResponse response;
    for (const auto& topic : request.topics) {
      auto& out = response.responses.emplace_back();
      out.topic = topic.topic;
      for (const auto& requested : topic.partitions) {
        auto& partition = out.partitions.emplace_back();
        partition.partition_index = requested.partition;
        fill(partition, log(topic.topic, requested.partition), requested);
        is_empty = is_empty && partition.error_code == ErrorCode::kNone && partition.records.empty();
      }
    }
    return response;
  }
  static void fill(protocol::FetchResponse::PartitionData& partition, const Log* log,
                   const protocol::FetchRequest::FetchPartition& requested) {
    const int64_t from = requested.fetch_offset.value();
    if (log == nullptr)
      partition.error_code = ErrorCode::kUnknownTopicOrPartition;
    else if (from < log->start || from > log->end)
      partition.error_code = ErrorCode::kOffsetOutOfRange;
    if (partition.error_code != ErrorCode::kNone) return;
    partition.high_watermark = Offset(log->lagging_end.value_or(log->end));
    const int64_t stable = log->open_from.value_or(partition.high_watermark.value());
    partition.last_stable_offset = Offset(stable);
    partition.log_start_offset = Offset(log->start);
    Bytes bytes;
    for (const auto& [first, stored] : log->batches) {
      if (stored.end <= from || first >= stable || bytes.size() >= kPartitionBytesMax) continue;
      bytes.insert(bytes.end(), stored.bytes.view().begin(), stored.bytes.view().end());
    }
    partition.records = protocol::Records(SharedBytes::copy_of(bytes));
  }

  runtime::SimNode& machine_;
  std::map<std::string, Topic> topics_;
  uint64_t ids_ = 0;
  codec::Codecs codecs_;
  runtime::WaitQueue wakeups_;
};

}  // namespace weir::streams
