// A client's side of PostgreSQL's protocol 3: statements as text, answers as text.
//
// Owner    whoever asks. One question at a time; cancel() may be called meanwhile.
// Format   PostgreSQL's documentation, "Frontend/Backend Protocol"
// Holds    - an answer is handed on message by message: nothing of it is kept
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "weir/auth/scram.h"
#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/runtime/environment.h"
#include "weir/shell/result_handler.h"

namespace weir::tls {
class Network;
}

namespace weir::shell {

using runtime::Task;

struct ServerAddress {
  runtime::Endpoint at;
  std::string user = "weir";
  std::string database = "weir";
  auth::Secret password = {};
  bool is_by_token = false;        // the password is one, and is sent as it is when the server asks for it
  tls::Network* secure = nullptr;  // by which it speaks TLS; outlives the connection
};

class Connection {
 public:
  // Errors: those of Network::connect; kSaslAuthenticationFailed: a password is wanted, and there is none; kUnsupportedFeature:
  // no TLS, or another kind of login; kMalformedFrame: it speaks something else; kInvalidRequest: refused, with the server's
  // sentence.
  static Task<Result<std::unique_ptr<Connection>>> open(runtime::Environment* environment, ServerAddress address,
                                                        Deadline deadline);

  // Sends `sql`, tells `answer` what comes, returns when the server is ready for the next. What is wrong with the SQL is a
  // message of the answer. Errors: kConnectionClosed, kMalformedFrame; then this connection is of no more use.
  Task<Result<void>> execute(std::string sql, ResultHandler* handler);
  // Asks the server to end what it does for ask(), on a connection of its own. Rows that come all the same are dropped.
  Task<void> cancel();

  // Whether the last question was answered in part before it failed.
  bool has_partial_result() const { return has_partial_result_; }
  // What the server tells about itself, "server_version" for example; empty when it does not.
  std::string parameter(const std::string& name) const;
  const runtime::Endpoint& server() const { return address_.at; }

 private:
  struct Message {
    char type = 0;
    ByteView fields;  // of in_: until the next one is read
  };

  Connection(runtime::Environment& environment, ServerAddress address, std::unique_ptr<runtime::Stream> stream)
      : environment_(environment), address_(std::move(address)), stream_(std::move(stream)) {}

  Task<Result<void>> begin_tls();
  Task<Result<void>> start_up();
  // One step of it.
  Task<Result<void>> authenticate(ByteView request);
  Task<Result<Message>> read_message();
  Task<Result<void>> fill(size_t bytes);
  Task<Result<void>> send(Bytes bytes);
  void note_parameter(ByteView fields);
  // One message of an answer.
  Result<void> dispatch(const Message& message, ResultHandler& handler);

  runtime::Environment& environment_;
  ServerAddress address_;
  std::unique_ptr<runtime::Stream> stream_;
  Bytes in_;
  size_t read_ = 0;  // of in_
  std::map<std::string, std::string, std::less<>> parameters_;
  int32_t process_ = 0;  // with `secret_`, what cancel() names
  int32_t secret_ = 0;
  bool is_started_ = false;
  bool has_partial_result_ = false;
  bool is_cancelled_ = false;
  std::vector<Cell> row_;
  std::optional<auth::ScramClient> scram_;  // while it logs in
};

}  // namespace weir::shell
