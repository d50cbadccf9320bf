// The requests of a Connection: simple queries, pipelines of parameterized statements, and the start of COPY BOTH.

#include "weir/base/parse_prefix.h"
#include "weir/postgres/connection.h"
#include "weir/postgres/wire.h"

namespace weir::postgres {
namespace {

constexpr size_t kParametersMax = 65535;  // the protocol counts them in 16 bits

// Keeps all results and the first error.
class ResultCollector final : public ResultHandler {
 public:
  void on_columns(std::vector<Column> columns) override { current_.columns = std::move(columns); }
  void on_row(std::span<const Cell> row) override { current_.rows.emplace_back(row.begin(), row.end()); }
  void on_command_complete(std::string_view tag) override {
    current_.tag = tag;
    results.push_back(std::exchange(current_, {}));
  }
  void on_message(const ServerMessage& message) override {
    if (message.is_error() && !error) error = to_error(message);
  }

  std::vector<QueryResult> results;
  std::optional<Error> error;

 private:
  QueryResult current_;
};

// Writes Parse, Bind, Describe and Execute for the unnamed statement and portal.
void write_statement(Writer& out, const Statement& statement) {
  size_t start = begin_message(out, 'P');
  out.i8(0);
  write_cstring(out, statement.sql);
  out.i16(0);  // no parameter types
  end_message(out, start);

  start = begin_message(out, 'B');
  out.i16(0);  // the two names
  out.i16(0);  // parameters in text format
  out.u16(static_cast<uint16_t>(statement.parameters.size()));
  for (const Value& value : statement.parameters) {
    out.i32(value ? static_cast<int32_t>(value->size()) : -1);
    if (value) out.bytes(as_bytes(*value));
  }
  out.i16(0);  // results in text format
  end_message(out, start);

  start = begin_message(out, 'D');
  write_cstring(out, "P");
  end_message(out, start);

  start = begin_message(out, 'E');
  out.i8(0);
  out.i32(0);  // no row limit
  end_message(out, start);
}

}  // namespace

uint64_t QueryResult::affected_rows() const { return parse_prefix<uint64_t>(std::string_view(tag).substr(tag.rfind(' ') + 1)); }

std::string_view QueryResult::text(size_t row, size_t column) const {
  if (row >= rows.size() || column >= rows[row].size() || !rows[row][column]) return {};
  return *rows[row][column];
}

Task<Result<void>> Connection::execute(std::string sql, ResultHandler* handler) {
  return exchange(text_message('Q', sql), handler);
}

Task<Result<std::vector<QueryResult>>> Connection::collect(Bytes request) {
  ResultCollector collector;
  const Result<void> exchanged = co_await exchange(std::move(request), &collector);
  // A FATAL error explains why the connection was closed.
  if (collector.error) co_return fail(std::move(*collector.error));
  if (!exchanged) co_return fail(exchanged.error());
  co_return std::move(collector.results);
}

Task<Result<QueryResult>> Connection::query(std::string sql) {
  WEIR_CO_TRY(std::vector<QueryResult> results, co_await collect(text_message('Q', sql)));
  QueryResult last;
  for (QueryResult& result : results) {
    if (last.columns.empty() || !result.columns.empty()) last = std::move(result);
  }
  co_return last;
}

Task<Result<std::vector<QueryResult>>> Connection::pipeline(std::vector<Statement> statements) {
  Writer out;
  for (const Statement& statement : statements) {
    if (statement.parameters.size() > kParametersMax)
      co_return fail(ErrorCode::kInvalidArgument, "a statement can have at most 65535 parameters");
    write_statement(out, statement);
  }
  end_message(out, begin_message(out, 'S'));
  const size_t count = std::exchange(statements, {}).size();
  WEIR_CO_TRY(std::vector<QueryResult> results, co_await collect(std::move(out).take()));
  if (results.size() != count) co_return link_->failure(protocol_violation().error(), false);
  co_return results;
}

Task<Result<void>> Connection::begin_copy_both(std::string command) {
  WEIR_CO_CHECK(co_await send(text_message('Q', command)));
  for (;;) {
    WEIR_CO_TRY(const Message message, co_await read_message());
    if (message.type == 'W') co_return Result<void>();
    if (message.type == 'E') co_return link_->failure(to_error(parse_server_message(message.fields)), false);
    if (message.type != 'N' && message.type != 'S') co_return link_->failure(protocol_violation().error(), false);
  }
}

}  // namespace weir::postgres
