#include "weir/node/sql/local_sessions.h"

#include "weir/node/caller_engine.h"
#include "weir/pgwire/session.h"

namespace weir::node {
namespace {

// The engine, for one session.
class SessionAsker final : public pgwire::Asker {
 public:
  explicit SessionAsker(CallerEngine engine) : engine_(std::move(engine)) {}

  Task<Result<std::vector<engine::StatementResult>>> execute(std::string sql) override {
    co_return co_await engine_.execute(std::move(sql), {});
  }
  Task<Result<engine::FetchedRows>> ask(std::string sql, Duration patience) override {
    co_return co_await engine_.ask(std::move(sql), true, patience);
  }
  Task<Result<engine::FetchedRows>> fetch(uint64_t cursor) override { co_return co_await engine_.fetch(cursor, Duration::max()); }
  Task<void> close_cursor(uint64_t cursor) override { co_await engine_.close_cursor(cursor); }
  Task<Result<engine::Described>> describe(std::string sql, std::vector<columnar::Type> parameters) override {
    co_return co_await engine_.describe(std::move(sql), std::move(parameters));
  }

 private:
  CallerEngine engine_;
};

}  // namespace

Task<void> LocalSessions::serve_session(pgwire::Connection* connection, pgwire::SessionStart start) {
  auto asker = std::make_unique<SessionAsker>(CallerEngine(host_, guard_, start.caller));
  pgwire::Session session(environment_, *connection, std::move(start), std::move(asker), host_.sessions());
  co_await session.serve();
}

Task<void> LocalSessions::cancel(int32_t pid, int32_t secret) {
  host_.sessions().cancel(pid, secret);
  co_return;
}

}  // namespace weir::node
