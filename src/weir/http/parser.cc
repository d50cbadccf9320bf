#include "weir/http/parser.h"

#include <algorithm>

#include <boost/beast/http/parser.hpp>

#include "weir/base/assert.h"
#include "weir/base/text.h"

namespace weir::http {

namespace beast = boost::beast;

namespace {

// A text that grows as the body arrives, whatever length was announced; it may be emptied meanwhile.
struct GrowingBody {
  using value_type = std::string;
  struct reader {
    template <bool kIsRequest, typename Fields>
    reader(beast::http::header<kIsRequest, Fields>&, value_type& body) : body(body) {}
    void init(const boost::optional<uint64_t>&, beast::error_code& error) { error = {}; }
    template <typename Buffers>
    size_t put(const Buffers& buffers, beast::error_code& error) {
      error = {};
      const size_t before = body.size();
      for (auto at = boost::asio::buffer_sequence_begin(buffers); at != boost::asio::buffer_sequence_end(buffers); ++at) {
        const boost::asio::const_buffer part(*at);
        body.append(static_cast<const char*>(part.data()), part.size());
      }
      return body.size() - before;
    }
    void finish(beast::error_code& error) { error = {}; }
    value_type& body;
  };
};

Request head_of_message(const beast::http::request<GrowingBody>& message) {
  Request request;
  request.method = std::string(message.method_string());
  request.target = std::string(message.target());
  for (const auto& field : message) request.fields.push_back({std::string(field.name_string()), std::string(field.value())});
  return request;
}

}  // namespace

struct RequestParser::State {
  beast::http::request_parser<GrowingBody> parser;
  bool body_is_checked = false;
  BodyRule rule;
};

RequestParser::RequestParser(size_t header_bytes_max, size_t body_bytes_max, const BodyRules* rules)
    : header_bytes_max_(header_bytes_max), body_bytes_max_(body_bytes_max), rules_(rules) {
  (void)parse();
}

RequestParser::~RequestParser() = default;

bool RequestParser::feed(std::string_view bytes) {
  WEIR_ASSERT(error_status_ == 0, error_status_);
  pending_.append(bytes);
  return parse();
}

bool RequestParser::is_complete() const { return state_->parser.is_done(); }
bool RequestParser::keep_alive() const { return state_->parser.get().keep_alive(); }
bool RequestParser::takes_chunks() const { return state_->parser.get().version() >= 11; }

bool RequestParser::awaits_continue() const {
  if (error_status_ != 0 || !state_->parser.is_header_done() || is_complete() || !takes_chunks()) return false;
  return equals_ignore_case(state_->parser.get()[beast::http::field::expect], "100-continue");
}

Request RequestParser::take() {
  WEIR_ASSERT(is_ready());
  Request request = head_of_message(state_->parser.get());
  request.body_bytes = state_->parser.content_length().value_or(0);
  if (state_->parser.chunked()) request.body_bytes.reset();
  if (is_in_pieces()) return request;
  request.body = take_piece();
  begin_next();
  return request;
}

bool RequestParser::is_in_pieces() const { return error_status_ == 0 && state_->rule.in_pieces; }
bool RequestParser::has_piece() const { return !state_->parser.get().body().empty(); }
std::string RequestParser::take_piece() { return std::exchange(state_->parser.get().body(), {}); }

void RequestParser::end_body() {
  WEIR_ASSERT(is_in_pieces() && is_complete());
  begin_next();
}

void RequestParser::begin_next() {
  state_.reset();
  if (pending_.empty()) pending_.shrink_to_fit();
  (void)parse();
}

bool RequestParser::refuse(int status, std::string text) {
  error_status_ = status;
  error_text_ = std::move(text);
  return false;
}

// Once per request, before any of its body is read.
bool RequestParser::check_body() {
  state_->body_is_checked = true;
  if (state_->parser.is_done()) return true;
  BodyRule rule{.bytes_max = body_bytes_max_};
  if (rules_ != nullptr) rule = rules_->body_rule(head_of_message(state_->parser.get()));
  if (!rule.in_pieces) rule.bytes_max = std::min<uint64_t>(rule.bytes_max, body_bytes_max_);
  const auto length = state_->parser.content_length();
  if (length && *length > rule.bytes_max) {
    return refuse(413, fmt::format("request body of {} bytes exceeds the limit of {} bytes", *length, rule.bytes_max));
  }
  state_->parser.body_limit(rule.bytes_max);
  state_->rule = rule;
  return true;
}

bool RequestParser::parse() {
  if (state_ == nullptr) {
    state_ = std::make_unique<State>();
    state_->parser.header_limit(static_cast<uint32_t>(header_bytes_max_));
    state_->parser.body_limit(boost::none);  // until check_body
  }
  while (!pending_.empty() && !state_->parser.is_done()) {
    beast::error_code error;
    const size_t used = state_->parser.put(boost::asio::buffer(pending_), error);
    pending_.erase(0, used);
    if (state_->parser.is_header_done() && !state_->body_is_checked && !check_body()) return false;
    if (error == beast::http::error::need_more && state_->body_is_checked && pending_.size() > header_bytes_max_) {
      return refuse(431, fmt::format("a chunk header or trailer exceeds the limit of {} bytes", header_bytes_max_));
    }
    if (error == beast::http::error::need_more) break;
    if (error == beast::http::error::header_limit) {
      return refuse(431, fmt::format("request headers exceed the limit of {} bytes", header_bytes_max_));
    }
    if (error == beast::http::error::body_limit) {
      return refuse(413, fmt::format("request body exceeds the limit of {} bytes", state_->rule.bytes_max));
    }
    if (error) return refuse(400, "malformed HTTP request: " + error.message());
    if (used == 0) break;
  }
  return true;
}

}  // namespace weir::http
