// The routes that encode JSON with a registered schema (docs/http.md, "Encoding with a schema").
//
// Owner: TopicRoutes. The members of `source` must outlive it.
#pragma once

#include "weir/console/record_reader.h"
#include "weir/http/router.h"

namespace weir::console {

class EncodingRoutes {
 public:
  explicit EncodingRoutes(RecordSource source) : source_(source) {}
  void add_routes(http::Router& router);

 private:
  runtime::Task<http::Response> describe(http::Request request);
  runtime::Task<http::Response> encode(http::Request request);

  RecordSource source_;
};

}  // namespace weir::console
