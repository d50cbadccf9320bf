// HTTP messages as plain values; a body may also be made while it is sent.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/base/fair_memory.h"
#include "weir/runtime/network.h"
#include "weir/runtime/stop.h"

namespace weir::http {

struct Field {
  std::string name;
  std::string value;
};

// The first of that name, in any case; null when there is none.
const std::string* find_field(const std::vector<Field>& fields, std::string_view name);

// A body that is read while it arrives: what is not asked for yet waits at its sender.
class BodyReader {
 public:
  virtual ~BodyReader() = default;
  // Empty: that was all. Errors: kConnectionClosed (its sender is gone), kMessageTooLarge (above the bound), kInvalidRequest.
  virtual runtime::Task<Result<std::string>> next() = 0;
};

// A connection that can be closed in favor of another.
class Evictable {
 public:
  // The time since which it has been waiting for a complete request, authentication or a stalled body, or sending a response that needs no
  // admission. It is in the future while a body is only late. Nullopt while it does anything else, or is closed.
  virtual std::optional<MonoTime> idle_since() const = 0;
  virtual void evict() = 0;
  // Between these calls, the connection counts as idle. The second returns false if it has been evicted.
  virtual void begin_authentication() = 0;
  virtual bool end_authentication() = 0;

 protected:
  ~Evictable() = default;
};

struct Request {
  std::string method;  // "GET"
  std::string target;  // "/metrics?x=1", as sent
  std::vector<Field> fields;
  std::string body;
  BodyReader* reader = nullptr;         // where the route takes bodies in pieces: until the handler has returned; then no `body`
  runtime::Endpoint local = {};         // where it arrived
  runtime::Endpoint peer = {};          // from where
  bool is_encrypted = false;            // nobody on the way could read it
  std::vector<Field> parameters = {};   // of the query, decoded: a Router fills these in
  std::vector<Field> path_values = {};  // what stands in the place of a route's {names}, decoded: likewise
  // Stops when the client disconnects while the handler runs; at the earliest a second after the body was read.
  runtime::StopToken gone = {};
  std::string base_path = {};  // "/weir" if a reverse proxy publishes the server below that path; not part of `target`
  std::optional<uint64_t> body_bytes = 0;  // nullopt if the body is chunked or compressed
  Evictable* connection = nullptr;         // outlives the response
  FairMemory::Reservation* body_memory = nullptr;  // set by Admission; see reserve_body()

  // The target without its query.
  std::string_view path() const { return std::string_view(target).substr(0, target.find('?')); }
  const std::string* field(std::string_view name) const { return find_field(fields, name); }
  // The first of that name, which is case-sensitive; null when there is none.
  const std::string* parameter(std::string_view name) const;
  // Must be a {name} of the route.
  const std::string& path_value(std::string_view name) const;
};

// The next piece of the body, whichever way it comes: for handlers of routes that take bodies in pieces. Errors: those of
// BodyReader.
runtime::Task<Result<std::string>> next_piece(Request& request);

// A body that is made while it is sent. Asked for the next piece only when the connection has taken the one before, so that a
// slow reader holds up its source instead of growing a queue.
class BodySource {
 public:
  virtual ~BodySource() = default;
  // Empty: that was all. `gone` is stopped when the connection ends: come back soon then, with anything.
  virtual runtime::Task<std::string> next(runtime::StopToken gone) = 0;
};

struct Response {
  int status = 200;
  std::string content_type = "text/plain; charset=utf-8";
  std::vector<Field> fields;
  std::string body;
  std::unique_ptr<BodySource> source = nullptr;  // instead of `body`; the connection ends behind it
  bool is_for_anybody = false;                   // whoever takes it slowly makes room for others
  std::shared_ptr<void> permits = nullptr;       // from Admission; held until the response has been sent
};

}  // namespace weir::http
