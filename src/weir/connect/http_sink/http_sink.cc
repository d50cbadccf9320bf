// The sink connector "http": posts rows in order and at least once, one request at a time (docs/http-sink.md).
//
// Invariants: the rows of a request and its Idempotency-Key depend only on the sealed commit, its stored splits and the options.
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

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

struct HttpSinkOptions {
  http::Url url;
  RequestFormat format = RequestFormat::kJson;
  std::vector<http::Field> headers;
  std::string user;
  std::string password;
  std::string token;
  std::string ca_file;
  int64_t batch_rows = 0;
  int64_t batch_bytes = 0;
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
  WEIR_TRY(result.batch_rows, options.integer("batch_rows", 500, 1, 10'000));
  WEIR_TRY(result.batch_bytes, options.bytes("batch_size", 1 << 20, 1, 64 << 20));
  WEIR_TRY(result.timeout, options.duration("timeout", 30s, 1ms, 60min));
  return result;
}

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
    WEIR_CO_CHECK(co_await runtime::sleep_until(context_.env().executor, partial_->retry_at, std::move(stop)));
    WEIR_CO_CHECK(co_await prepare_client());
    co_return SinkTarget();
  }

  Task<Result<void>> begin(SinkCommit commit, runtime::StopToken stop) override {
    position_ = 0;
    if (!commit.starts_over || rows_.is_append_only || options_.format == RequestFormat::kBulk) co_return Result<void>();
    if (partial_->rows <= position_++) {
      const std::vector items{RequestItem{std::string(kTruncateItem)}};
      const Result<void> sent = co_await post(items, 0, std::move(stop));
      if (!sent) co_return fail(sent.error().within(fmt::format("cannot send {}", kTruncateItem)));
      partial_->rows = position_;
    }
    co_return Result<void>();
  }

  // Rejected rows go to the writer at once, so that a sink that stops for them sends no later row.
  Task<Result<std::vector<RejectedRow>>> write(const columnar::Batch* rows, runtime::StopToken stop) override {
    std::vector<RequestItem> block;
    int64_t block_bytes = 0;
    for (uint32_t row = 0; row < rows->rows; ++row) {
      for (int64_t copy = 0; copy < std::abs(rows->weight(row)); ++copy, ++position_) {
        RequestItem item{request_item(options_.format, rows_, *rows, row, fmt::format("{}-{}", partial_->id, position_)), row};
        const auto bytes = std::ssize(item.text) + 2;  // with a separator, or a share of the brackets
        if (std::ssize(block) == options_.batch_rows || block_bytes + bytes > options_.batch_bytes) {
          WEIR_CO_CHECK(co_await deliver(rows, block, position_ - block.size(), stop));
          block.clear();
          block_bytes = 0;
        }
        block.push_back(std::move(item));
        block_bytes += bytes;
      }
    }
    WEIR_CO_CHECK(co_await deliver(rows, block, position_ - block.size(), stop));
    co_return std::vector<RejectedRow>();
  }

  Task<Result<void>> commit(runtime::StopToken) override { co_return Result<void>(); }

 private:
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

  // Sends the items that an earlier attempt has not delivered. `first` is the position of the first one in the commit. Rejected
  // items are found by halving. Each split is durable before a half is sent, because the whole has another key.
  Task<Result<void>> deliver(const columnar::Batch* rows, std::span<const RequestItem> items, uint64_t first,
                             runtime::StopToken stop) {
    const uint64_t end = first + items.size();
    const SplitRequest split = partial_->split;
    const bool is_split = first < partial_->rows || (first == split.first && split.count > 0 && items.size() >= split.count);
    if (!items.empty() && !is_split) {
      const Result<void> sent = co_await post(items, first, stop);
      if (!sent && sent.error().code() != ErrorCode::kInvalidRecord)
        co_return fail(sent.error().within("POST to " + options_.url.authority));
      if (!sent && items.size() == 1) partial_->rejected.emplace(first, RejectedRow{items.front().row, sent.error()});
      if (sent || items.size() == 1)
        partial_->rows = end;
      else
        partial_->split = {first, items.size()};
    }
    const bool has_rejected_rows = !partial_->rejected.empty() && partial_->rejected.begin()->first < end;
    if (items.empty() || (end <= partial_->rows && !has_rejected_rows)) co_return Result<void>();
    WEIR_CO_CHECK(co_await commits_->store_partial(rows, stop));
    if (end <= partial_->rows) co_return Result<void>();
    const size_t half = items.size() / 2;
    WEIR_CO_CHECK(co_await deliver(rows, items.first(half), first, stop));
    co_return co_await deliver(rows, items.subspan(half), first + half, std::move(stop));
  }

  Task<Result<void>> post(std::span<const RequestItem> items, uint64_t first, runtime::StopToken stop) {
    const runtime::Environment& env = context_.env();
    http::Request request{
        .method = "POST", .target = options_.url.target, .fields = headers_, .body = request_body(options_.format, items)};
    request.fields.push_back({"idempotency-key", fmt::format("{}-{}-{}", partial_->id, first, items.size())});
    const http::RequestLimits limits{Deadline::at(env.executor.now() + options_.timeout), kHttpSinkConnectTimeout,
                                     kHttpSinkResponseBytesMax, std::move(stop)};
    const Result<http::Response> received = co_await client_->send(std::move(request), limits);
    // A proxy or a server that is restarting may garble a response.
    if (!received && received.error().code() == ErrorCode::kMalformedFrame)
      co_return fail(ErrorCode::kUnavailable, received.error().message());
    if (!received) co_return fail(received.error());
    const http::Response& response = *received;
    const Result<void> accepted = check_response_status(response);
    if (!accepted) partial_->retry_at = env.executor.now() + http::requested_delay(response, env.clock.wall_ms());
    if (!accepted || options_.format != RequestFormat::kBulk) co_return accepted;
    const auto parse = [&] { return rejected_bulk_items(response.body, items.size()); };
    WEIR_CO_TRY(auto rejected, co_await env.offload.run(env.executor, parse));
    for (auto& [index, error] : rejected)
      partial_->rejected.emplace(first + index, RejectedRow{items[index].row, std::move(error)});
    co_return Result<void>();
  }

  Context& context_;
  const SinkRows rows_;
  const HttpSinkOptions options_;
  std::vector<http::Field> headers_;  // with their secrets
  std::unique_ptr<http::Client> client_;
  PartialCommits* commits_ = nullptr;
  PartialCommit* partial_ = nullptr;
  uint64_t position_ = 0;  // of the next item in the open commit
};

}  // namespace

Result<std::unique_ptr<SinkConnector>> make_http_sink(Context& context, const SinkRows& rows, Options& options) {
  WEIR_TRY(HttpSinkOptions read, read_http_sink_options(options, rows));
  return std::make_unique<HttpSink>(context, rows, std::move(read));
}

}  // namespace weir::connect
