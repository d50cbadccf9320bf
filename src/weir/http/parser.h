// Feeds bytes of one connection to Boost.Beast's HTTP/1.1 request parser; the only file that knows Beast is parser.cc.
//
// Owner    the connection. Bounds  what is fed and belongs to no complete request yet: the limits, and one feed.
// Holds    - is_complete(), or error_status() != 0, or it wants more bytes. Look at both after feed() and after take(): bytes
// that
//            came with one request may complete, or spoil, the next
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "weir/http/message.h"

namespace weir::http {

struct BodyRule {
  uint64_t bytes_max = 1 << 20;
  bool in_pieces = false;  // the body is taken while it arrives
  bool is_live = false;    // the response continues until the client leaves
};

// Says how a body is taken once the head of its request is there.
class BodyRules {
 public:
  virtual BodyRule body_rule(const Request& head) const = 0;

 protected:
  ~BodyRules() = default;
};

class RequestParser {
 public:
  // `body_bytes_max` is for bodies that are taken whole, whatever `rules` says; these, if any, outlive the parser.
  RequestParser(size_t header_bytes_max, size_t body_bytes_max, const BodyRules* rules = nullptr);
  ~RequestParser();

  // Takes the next bytes of the stream; what lies behind the first complete request waits for the next one.
  // False when the input is wrong: then error_status() and error_text() say how to answer, and the connection must close. Not to
  // be called after that.
  bool feed(std::string_view bytes);
  // take() gives a request: it is complete, or its head is and the body comes in pieces.
  bool is_ready() const { return is_complete() || is_in_pieces(); }
  bool is_complete() const;
  // The head is there, and the client waits for a word before it sends the body (Expect: 100-continue).
  bool awaits_continue() const;
  bool keep_alive() const;
  // HTTP/1.1: an answer may come in chunks.
  bool takes_chunks() const;
  int error_status() const { return error_status_; }
  const std::string& error_text() const { return error_text_; }

  // The request; the parser goes on with the bytes behind it. Must be ready. One in pieces has no body yet: that comes by
  // take_piece(), and end_body(), for which it must be complete, goes on behind it.
  Request take();
  bool is_in_pieces() const;
  bool has_piece() const;
  std::string take_piece();
  void end_body();

 private:
  struct State;
  bool parse();
  void begin_next();
  bool check_body();
  bool refuse(int status, std::string text);

  size_t header_bytes_max_;
  size_t body_bytes_max_;
  const BodyRules* rules_;
  std::unique_ptr<State> state_;
  std::string pending_;
  int error_status_ = 0;
  std::string error_text_;
};

}  // namespace weir::http
