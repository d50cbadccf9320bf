// GET /api/topics/NAME and the routes for its records (docs/http.md, "Records of a topic").
//
// Owner: Console. Both references must outlive it.
#pragma once

#include "weir/client/cluster.h"
#include "weir/console/topic/encoding_routes.h"
#include "weir/console/topic/record_scan.h"
#include "weir/http/router.h"

namespace weir::console {

class TopicRoutes {
 public:
  static constexpr size_t kRecordsDefault = 100;
  static constexpr size_t kRecordsMax = 1000;
  static constexpr size_t kBucketsMax = 200;
  static constexpr size_t kFieldsMax = 50;

  // `user` is empty if not authenticated.
  TopicRoutes(client::Cluster& cluster, RecordBudget& budget, std::string user)
      : cluster_(cluster), schemas_(cluster), budget_(budget), user_(std::move(user)) {}
  void add_routes(http::Router& router);

 private:
  Task<http::Response> topic(http::Request request);
  Task<http::Response> records(http::Request request);
  Task<http::Response> record(http::Request request);

  client::Patience patience() const;
  RecordSource source_for(const http::Request& request) { return {cluster_, schemas_, budget_, request.gone, user_}; }
  Task<Result<void>> offload(const http::Request& request, FunctionRef<Result<void>()> work);
  // The current offset range of each partition.
  Task<Result<OffsetRanges>> spans(std::string topic);
  // The first offset at or after `time` in each partition, or else its end offset.
  Task<Result<PartitionOffsets>> offsets_at(std::string topic, TimestampMs time, const OffsetRanges* spans);
  // A time after the timestamps of all records in `spans`.
  Task<Result<TimestampMs>> time_after_all(std::string topic, const OffsetRanges* spans);
  Task<Result<std::string>> records_over_time(std::string topic, const OffsetRanges* spans, const http::Request* request);

  client::Cluster& cluster_;
  registry::SchemaReader schemas_;
  RecordBudget& budget_;
  std::string user_;
  EncodingRoutes encoding_{{cluster_, schemas_, budget_, {}, user_}};
};

}  // namespace weir::console
