// The session of one client, from AuthenticationOk until the connection ends.
//
// Owner    whoever owns the connection.
// Holds    - answers go out in the order of the requests; after an error in the extended protocol nothing is done until Sync
//          - a transaction is a word: each statement is done when it has been answered, and ROLLBACK takes nothing back
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/pgwire/connection.h"
#include "weir/pgwire/cursor_words.h"
#include "weir/pgwire/messages.h"
#include "weir/pgwire/row_reader.h"
#include "weir/pgwire/script.h"
#include "weir/pgwire/settings.h"
#include "weir/runtime/event.h"

namespace weir::pgwire {

class Session {
 public:
  // `environment`, `connection` and `registry` outlive the session.
  Session(runtime::Environment& environment, Connection& connection, SessionStart start, std::unique_ptr<Asker> asker,
          engine::SessionRegistry& registry);

  // Returns when the connection has ended and nothing runs for it any more. To end a session, close its connection.
  Task<void> serve();

 private:
  // What came of a statement.
  struct Outcome {
    std::string tag;                    // with "{}" for the number of rows
    std::shared_ptr<RowReader> rows;    // null: it gives none
    std::optional<uint64_t> left = {};  // of the rows that it gives; none: all
    std::optional<CopyWords> copy = {};
    std::string warning = {};  // beside that of the rows
  };
  using Outcomes = std::vector<Outcome>;
  // The columns that a client was told of, and reads rows by; none: it did not ask.
  using Told = std::optional<columnar::Schema>;
  struct Prepared {
    std::string text;
    std::vector<Oid> parameters;
    Told told;
  };
  struct Portal {
    std::string text;
    std::vector<Form> forms;
    Told told;
    std::optional<Outcomes> outcomes;  // once executed
    bool is_held = false;              // beyond the transaction
  };

  // session.cc: the life of the session
  Result<void> greet();
  static Task<void> watch(Session* session, Task<bool> input_ends);
  Task<Result<void>> send(bool is_last = true) { return connection_.send(is_last); }
  Task<Result<void>> handle(const Message* message);
  // queries.cc
  Task<Result<void>> query(std::string text);
  Task<Result<Outcomes>> run(const ScriptStatement* statement);
  Task<Result<Outcomes>> execute_text(std::string sql);
  Task<Result<Outcome>> declare(std::string text);
  Result<Outcome> fetch(std::string_view text);
  // answer.cc: at most `most` rows, then what was done when that was all
  Task<Result<void>> answer(Outcome* outcome, const std::vector<Form>* forms, bool with_columns, uint64_t most);
  Task<Result<void>> copy(Outcome* outcome);
  // settings.cc
  Result<Outcome> run_session_words(const std::vector<std::string>& words);
  void end_transaction();
  Result<std::string> set(const std::vector<std::string>& words);
  void tell_changes(const Settings& before);
  void refuse(const Error& error);
  // extended.cc
  Task<Result<void>> extended(const Message* message);
  Result<void> parse(Reader& fields);
  Result<void> bind(Reader& fields);
  Result<void> close_named(Reader& fields);
  Task<Result<void>> describe(Reader* fields);
  Task<Result<void>> execute(Reader* fields);

  runtime::Environment& environment_;
  Connection& connection_;
  Answers& out_;
  const SessionStart start_;
  engine::SessionRegistry::Entry entry_;
  Settings settings_;
  Transaction transaction_ = Transaction::kNone;
  bool skips_until_sync_ = false;
  Calls calls_;
  std::map<std::string, Prepared, std::less<>> prepared_;
  std::map<std::string, Portal, std::less<>> portals_;
};

}  // namespace weir::pgwire
