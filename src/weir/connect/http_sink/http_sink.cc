// The sink connector "http": posts rows in order and at least once, one request at a time (docs/http-sink.md).
//
// Invariants: the rows of a request and its Idempotency-Key depend only on the sealed commit, its stored splits and the options.
#include <cstdlib>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/connect/header_options.h"
#include "weir/connect/http_sink/request_format.h"
#include "weir/connect/sink/sink_factory.h"
#include "weir/http/client.h"
#include "weir/http/request_retry.h"
#include "weir/runtime/wait_queue.h"

namespace weir::connect {
namespace {

constexpr Duration kHttpSinkConnectTimeout = 10s;
constexpr size_t kHttpSinkResponseBytesMax = 16 << 20;
// After this many rejected requests in a row, the service may be rejecting everything, so they are not halved.
constexpr uint64_t kRefusedRequestsMax = 32;

struct HttpSinkOptions {
  http::Url url;
  RequestFormat format = RequestFormat::kJson;
  std::vector<http::Field> headers;
  std::string user;
  std::string password;
  std::string token;
  std::string ca_file;
  BatchLimits limits;
  Duration timeout = {};
};

Result<void> read_http_login(Options& options, HttpSinkOptions& result) {
  WEIR_TRY(result.headers, read_header_options(options, "header_"));
  WEIR_TRY(result.user, options.text("username"));
  WEIR_TRY(result.password, options.secret("password"));
  WEIR_TRY(result.token, options.secret("token"));
  if (options.has("password") && !options.has("username")) return options.invalid("username", "it is required with password");
  bool has_login = false;
  for (const char* const name : {"username", "token", "header_authorization"}) {
    if (options.has(name) && std::exchange(has_login, true))
      return options.invalid(name, "use only one of username, token and header_authorization");
  }
  return {};
}

Result<HttpSinkOptions> read_http_sink_options(Options& options, const SinkRows& rows) {
  HttpSinkOptions result;
  WEIR_TRY(const std::string text, options.required("url"));
  const std::optional<http::Url> url = http::Url::parse(text);
  if (!url) return options.invalid("url", "expected http[s]://HOST[:PORT][/PATH]");
  result.url = *url;
  WEIR_TRY(const std::string format, options.choice("format", {"json", "ndjson", "bulk"}));
  result.format = format == "json" ? RequestFormat::kJson : format == "ndjson" ? RequestFormat::kNdjson : RequestFormat::kBulk;
  const bool is_bulk = result.format == RequestFormat::kBulk;
  if (is_bulk && !rows.is_append_only && !rows.key)
    return options.invalid("format", "rows that can change need a key; read a table with a primary key, or use GROUP BY");
  if (is_bulk ? rows.schema->find("_id") : !rows.is_append_only ? rows.schema->find("_op") : std::nullopt)
    return fail(SqlState::kDuplicateColumn,
                fmt::format("the sink sets the field \"{}\"; rename the column of that name", is_bulk ? "_id" : "_op"));
  WEIR_CHECK(read_http_login(options, result));
  WEIR_TRY(result.ca_file, options.text("ca_file"));
  if (!result.ca_file.empty() && !url->is_secure) return options.invalid("ca_file", "the url does not use https");
  WEIR_TRY(result.limits, read_batch_limits(options));
  WEIR_TRY(result.timeout, options.duration("timeout", 30s, 1ms, 60min));
  return result;
}

// 409 is for a request that is still running. A gateway sends 502 or 504 if it has lost the response.
bool leaves_request_in_doubt(const Result<http::Response>& received) {
  if (!received) return received.error().code() != ErrorCode::kConnectionRefused;
  return received->status == 409 || received->status == 502 || received->status == 504;
}

// With a separator, or a share of the brackets.
int64_t request_bytes_of(const std::string& item) { return std::ssize(item) + 2; }

class HttpSink final : public SinkConnector {
 public:
  HttpSink(Context& context, SinkRows rows, HttpSinkOptions options)
      : context_(context), rows_(std::move(rows)), options_(std::move(options)) {}

  void continue_from(PartialCommits& commits) override {
    commits_ = &commits;
    partial_ = &commits.partial();
  }

  Task<Result<std::string>> check(bool, runtime::StopToken) override {
    WEIR_CO_CHECK(co_await prepare_client());
    const Deadline deadline = Deadline::at(context_.env().executor.now() + kHttpSinkConnectTimeout);
    WEIR_CO_CHECK(co_await context_.check_outbound(options_.url, deadline));
    co_return std::string();
  }

  Task<Result<SinkTarget>> open(bool, runtime::StopToken stop) override {
    WEIR_CO_CHECK(co_await runtime::sleep_until(context_.env().executor, partial_->retry_at, stop));
    WEIR_CO_CHECK(co_await prepare_client());
    if (options_.format == RequestFormat::kBulk) WEIR_CO_CHECK(co_await prepare_index(std::move(stop)));
    co_return SinkTarget();
  }

  Task<Result<void>> begin(SinkCommit commit, runtime::StopToken stop) override {
    commit_ = std::move(commit);
    const bool truncates = commit_.starts_over && !rows_.is_append_only && options_.format != RequestFormat::kBulk;
    position_ = first_row_ = truncates ? 1 : 0;
    // These requests are repeated.
    std::erase_if(partial_->rejected, [this](PositionRange range) { return range.first + first_row_ >= partial_->rows; });
    if (partial_->rows >= first_row_) co_return Result<void>();
    const std::vector items{RequestItem{std::string(kTruncateItem)}};
    const Result<RejectedItems> sent = co_await post(items, 0, std::move(stop));
    if (!sent) co_return fail(sent.error().within(fmt::format("cannot send {}", kTruncateItem)));
    partial_->rows = first_row_;
    co_return Result<void>();
  }

  // Rejected rows go to the writer at once, so that a sink that waits or stops for them sends no later row.
  Task<Result<std::vector<RejectedRow>>> write(const columnar::Batch* rows, runtime::StopToken stop) override {
    std::vector<RequestItem> block;
    int64_t block_bytes = 0;
    for (uint32_t row = 0; row < rows->rows; ++row) {
      for (int64_t copy = 0; copy < std::abs(rows->weight(row)); ++copy, ++position_) {
        WEIR_CO_TRY(std::string text, encode(*rows, row));
        const int64_t bytes = request_bytes_of(text);
        if (!commit_.requests.allow(std::ssize(block) + 1, block_bytes + bytes)) {
          WEIR_CO_CHECK(co_await deliver(rows, block, position_ - block.size(), Part::kWhole, stop));
          block.clear();
          block_bytes = 0;
        }
        block.push_back({std::move(text), row});
        block_bytes += bytes;
      }
    }
    WEIR_CO_CHECK(co_await deliver(rows, block, position_ - block.size(), Part::kWhole, stop));
    co_return std::vector<RejectedRow>();
  }

  bool has_accepted_since_refusal() const override { return partial_->has_accepted; }
  Task<Result<void>> commit(runtime::StopToken) override { co_return Result<void>(); }

 private:
  enum class Part : uint8_t { kWhole, kHalf };
  using RejectedItems = std::map<size_t, Error>;

  // Names a position of the open commit. With a series, a recovered cluster can give it to another row.
  std::string place_of(uint64_t position) const {
    if (commit_.series.empty()) return fmt::format("{}-{}", commit_.progress.id, position);
    return fmt::format("{}-{}", commit_.series, commit_.first_number + position);
  }

  Result<std::string> encode(const columnar::Batch& rows, uint32_t row) const {
    if (options_.format != RequestFormat::kBulk) return request_item(rows_, rows, row);
    return bulk_request_item(rows_, forms_, rows, row, place_of(position_), !commit_.series.empty());
  }

  Task<Result<void>> prepare_client() {
    std::vector<http::Field> headers = options_.headers;
    WEIR_CO_TRY(const std::string password, co_await context_.resolve_secret(options_.password));
    if (!options_.user.empty())
      headers.push_back({"authorization", "Basic " + base64_encode(as_bytes(options_.user + ":" + password))});
    if (!options_.token.empty()) headers.push_back({"authorization", options_.token});
    WEIR_CO_TRY(headers_, co_await resolve_headers(context_, std::move(headers)));
    if (!options_.token.empty()) headers_.back().value.insert(0, "Bearer ");
    for (const http::Field& usual : {http::Field{"content-type", content_type_of(options_.format)}, {"user-agent", "weir"}}) {
      if (http::find_field(headers_, usual.name) == nullptr) headers_.push_back(usual);
    }
    WEIR_CO_TRY(client_, co_await context_.open_http_client(options_.url, options_.ca_file));
    co_return Result<void>();
  }

  // The sink's user may be allowed only to write documents, so only a failure of the server is an error.
  Task<Result<void>> prepare_index(runtime::StopToken stop) {
    const std::optional<std::string> index = index_path_of(options_.url.target);
    forms_ = plan_index_mapping(*rows_.schema, "").forms;
    if (!index || !needs_index_mapping(*rows_.schema)) co_return Result<void>();
    const std::string mapping = *index + "/_mapping";
    WEIR_CO_TRY(http::Response found, co_await call_index_api("GET", mapping, "", stop));
    if (found.status == 404) {
      // Without a body, so that the index gets the fields of its templates. A template may require a data stream instead.
      WEIR_CO_TRY(const http::Response created, co_await call_index_api("PUT", *index, "", stop));
      std::string stream = *index;
      stream.insert(stream.rfind('/'), "/_data_stream");
      if (created.status == 400) WEIR_CO_CHECK(co_await call_index_api("PUT", stream, "", stop));
      WEIR_CO_TRY(found, co_await call_index_api("GET", mapping, "", stop));
    }
    IndexMapping plan = plan_index_mapping(*rows_.schema, found.status == 200 ? found.body : "");
    forms_ = std::move(plan.forms);
    if (!plan.additions.empty()) WEIR_CO_CHECK(co_await call_index_api("PUT", mapping, std::move(plan.additions), stop));
    co_return Result<void>();
  }

  Task<Result<http::Response>> call_index_api(std::string method, std::string target, std::string body, runtime::StopToken stop) {
    http::Request request{.method = std::move(method), .target = std::move(target), .fields = headers_, .body = std::move(body)};
    std::erase_if(request.fields, [](const http::Field& field) { return equals_ignore_case(field.name, "content-type"); });
    request.fields.push_back({"content-type", content_type_of(RequestFormat::kJson)});
    WEIR_CO_TRY(http::Response response, co_await send(std::move(request), std::move(stop)));
    if (response.status == 429 || (response.status >= 500 && response.status != 501))
      co_return fail(check_response_status(response).error().within("cannot prepare the mapping of the index"));
    co_return response;
  }

  // Sends the items that an earlier attempt has not delivered. `first` is the position of the first one in the commit. Rejected
  // items are found by halving. Each split is durable before a half is sent, because the whole has another key.
  Task<Result<void>> deliver(const columnar::Batch* rows, std::span<const RequestItem> items, uint64_t first, Part part,
                             runtime::StopToken stop) {
    const PositionRange split = partial_->split;
    if (items.empty() || first + items.size() <= partial_->rows) co_return Result<void>();
    const bool is_split = first < partial_->rows || (first == split.first && split.count > 0 && items.size() >= split.count);
    if (!is_split) {
      Result<RejectedItems> sent = co_await post(items, first, stop);
      if (!sent && sent.error().code() != ErrorCode::kInvalidRecord)
        co_return fail(sent.error().within("POST to " + options_.url.authority));
      const bool has_accepted = sent && sent->size() < items.size();
      partial_->refusals = has_accepted ? 0 : partial_->refusals + 1;
      if (has_accepted || part == Part::kWhole) partial_->has_accepted = has_accepted;
      if (sent) co_return co_await finish_request(rows, items, first, std::move(*sent), std::move(stop));
      if (items.size() == 1 || (partial_->refusals > kRefusedRequestsMax && !commit_.blames_rows)) {
        RejectedItems all;
        for (size_t i = 0; i < items.size(); ++i) all.emplace(i, sent.error());
        co_return co_await finish_request(rows, items, first, std::move(all), std::move(stop));
      }
      partial_->split = {first, items.size()};
    }
    WEIR_CO_CHECK(co_await commits_->store_partial(stop));
    const size_t half = items.size() / 2;
    WEIR_CO_CHECK(co_await deliver(rows, items.first(half), first, Part::kHalf, stop));
    co_return co_await deliver(rows, items.subspan(half), first + half, Part::kHalf, std::move(stop));
  }

  // If it fails, the request is repeated.
  Task<Result<void>> finish_request(const columnar::Batch* rows, std::span<const RequestItem> items, uint64_t first,
                                    RejectedItems rejected, runtime::StopToken stop) {
    std::vector<RejectedRow> rejected_rows;
    for (const auto& [index, error] : rejected) rejected_rows.push_back({items[index].row, error});
    if (!rejected.empty()) WEIR_CO_CHECK(co_await commits_->reject(rows, std::move(rejected_rows), std::move(stop)));
    for (const auto& [index, error] : rejected) partial_->rejected.push_back({first + index - first_row_, 1});
    partial_->rows = first + items.size();
    co_return Result<void>();
  }

  // Whether the user has lowered the limits since the commit was sealed, and the request fails as a large one may.
  bool may_be_too_large(std::span<const RequestItem> items, const Result<http::Response>& received) const {
    int64_t bytes = 0;
    for (const RequestItem& item : items) bytes += request_bytes_of(item.text);
    if (items.size() == 1 || options_.limits.allow(std::ssize(items), bytes)) return false;
    return received ? received->status == 400 || received->status == 504
                    : received.error().code() == ErrorCode::kDeadlineExceeded;
  }

  // Errors: kInvalidRecord if the service has rejected the request as a whole, possibly because of an item.
  Task<Result<RejectedItems>> post(std::span<const RequestItem> items, uint64_t first, runtime::StopToken stop) {
    const runtime::Environment& env = context_.env();
    http::Request request{
        .method = "POST", .target = options_.url.target, .fields = headers_, .body = request_body(options_.format, items)};
    std::string key = fmt::format("{}-{}", place_of(first), items.size());
    if (!commit_.series.empty()) key += fmt::format("-{:08x}", crc32c(as_bytes(request.body)));
    request.fields.push_back({"idempotency-key", std::move(key)});
    const Result<http::Response> received = co_await send(std::move(request), std::move(stop));
    if (leaves_request_in_doubt(received)) commits_->doubt();
    if (may_be_too_large(items, received)) co_return fail(ErrorCode::kInvalidRecord, "the request may be too large");
    if (!received) co_return fail(received.error());
    const http::Response& response = *received;
    Result<void> accepted = check_response_status(response);
    // If a key has expired since, the halves would repeat the rows under other keys. A request's size does not expire.
    if (accepted || response.status == 413) partial_->in_doubt_until = {};
    if (!accepted && accepted.error().code() == ErrorCode::kInvalidRecord && env.executor.now() < partial_->in_doubt_until)
      accepted =
          fail(ErrorCode::kUnavailable,
               accepted.error().message() +
                   ". The service may have stored this request earlier, so it is repeated unchanged. If it has an invalid row, "
                   "replace the sink with on_error = 'dead_letter'; if it is too large, with a smaller batch_rows");
    if (!accepted) partial_->retry_at = env.executor.now() + http::requested_delay(response, env.clock.wall_ms());
    WEIR_CO_CHECK(accepted);
    if (options_.format != RequestFormat::kBulk) co_return RejectedItems();
    const auto parse = [&] { return rejected_bulk_items(response.body, items.size()); };
    co_return co_await env.offload.run(env.executor, parse);
  }

  Task<Result<http::Response>> send(http::Request request, runtime::StopToken stop) {
    const http::RequestLimits limits{Deadline::at(context_.env().executor.now() + options_.timeout), kHttpSinkConnectTimeout,
                                     kHttpSinkResponseBytesMax, std::move(stop)};
    co_return co_await client_->send(std::move(request), limits);
  }

  Context& context_;
  const SinkRows rows_;
  const HttpSinkOptions options_;
  std::vector<http::Field> headers_;  // with their secrets
  std::unique_ptr<http::Client> client_;
  PartialCommits* commits_ = nullptr;
  PartialCommit* partial_ = nullptr;
  std::vector<NumberForm> forms_;  // with kBulk
  SinkCommit commit_;
  uint64_t first_row_ = 0;  // the position after kTruncateItem, if the open commit has it
  uint64_t position_ = 0;   // of the next item in the open commit
};

}  // namespace

Result<BatchLimits> read_batch_limits(Options& options) {
  WEIR_TRY(const int64_t rows, options.integer("batch_rows", 500, 1, 10'000));
  WEIR_TRY(const int64_t bytes, options.bytes("batch_size", 1 << 20, 1, 64 << 20));
  return BatchLimits{rows, bytes};
}

Result<std::unique_ptr<SinkConnector>> make_http_sink(Context& context, const SinkRows& rows, Options& options) {
  WEIR_TRY(HttpSinkOptions read, read_http_sink_options(options, rows));
  return std::make_unique<HttpSink>(context, rows, std::move(read));
}

}  // namespace weir::connect
