// The COPY sub-protocol, in both directions.
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/pgwire/copy/copy_reader.h"
#include "weir/pgwire/session.h"
#include "weir/sql/session_time_zone.h"

namespace weir::pgwire {
namespace {

constexpr size_t kCopyPieceBytes = 512 << 10;  // of input for each call to the engine

std::string copy_line_of(const RowReader& rows, const CopyOptions& options, const std::vector<bool>& is_quote_forced) {
  CopyLine line(options);
  for (size_t i = 0; i < rows.batch().columns.size(); ++i) {
    const columnar::Value value = rows.batch().columns[i]->value(rows.row());
    const std::string text = value.is_null() ? "" : text_of(value);
    line.add(value.is_null() ? std::nullopt : std::optional<std::string_view>(text), is_quote_forced[i]);
  }
  return line.take();
}

}  // namespace

Task<Result<void>> Session::copy_out(Outcome* outcome) {
  RowReader& rows = *outcome->rows;
  const CopyOptions& options = outcome->copy->options;
  const bool is_binary = options.format == CopyOptions::Format::kBinary;
  const auto find_forced = [&] { return forced_columns(options.force_quote, rows.columns()); };
  WEIR_CO_TRY(const std::vector<bool> is_quote_forced,
              co_await compute(options.force_quote.size() * rows.columns().fields.size(), find_forced));
  const columnar::ZoneContext zone = parsed_settings().zone;
  out_.begin_copy(false, is_binary, rows.columns().fields.size());
  if (options.header != CopyOptions::Header::kNone) {
    CopyLine line(options);
    for (const columnar::Field& field : rows.columns().fields) line.add(field.name);
    out_.copy_data(line.take());
  }
  // Clients expect the binary header in one message with the first row. It has no flags and no extension.
  std::string header = std::string(kCopySignature).append(8, '\0');
  const auto format_row = [&] {
    if (is_binary) {
      out_.copy_binary_row(std::exchange(header, {}), rows.columns(), rows.batch(), rows.row());
    } else {
      const columnar::TimeZoneScope scope(zone);
      out_.copy_data(copy_line_of(rows, options, is_quote_forced));
    }
    return Result<void>();
  };
  FairMemory::Reservation row_memory = connection_.new_reservation();
  for (;;) {
    while (rows.awaits_changes()) {
      WEIR_CO_CHECK(co_await connection_.send());
      WEIR_CO_TRY(const engine::Warnings warnings, co_await rows.await_changes());
      warn(warnings);
    }
    WEIR_CO_TRY(const bool has_row, co_await rows.has_next());
    if (!has_row) break;
    const size_t cost = rows.row_cost();
    if (const size_t bytes = unsent_row_bytes(cost); bytes > 0) WEIR_CO_CHECK(reserve_session_memory(row_memory, bytes));
    WEIR_CO_CHECK(co_await compute(cost, format_row));
    rows.advance();
    const bool is_full = connection_.has_full_buffer();
    if (is_full) WEIR_CO_CHECK(co_await connection_.send(false));
    if (row_memory.bytes() > 0) (void)row_memory.resize(0);
    if ((is_full || rows.count() % SessionScheduler::kRowsPerCheck == 0) && scheduler_.should_yield())
      co_await scheduler_.next_turn(start_.pool_user());
  }
  if (is_binary) out_.copy_data(header + "\xff\xff");
  out_.end_copy();
  warn(rows.warnings());
  out_.command_complete(fmt::format("COPY {}", rows.count()));
  co_return Result<void>();
}

Task<Result<engine::StatementResult>> Session::pass_copy_input(std::string_view text, std::shared_ptr<engine::CopyInput> input) {
  const CallContext call_context = make_call_context("");
  call_context.request->copy = std::move(input);
  WEIR_CO_TRY(std::vector<engine::StatementResult> results,
              co_await calls_.wait_for_outcome(calls_.backend().execute(std::string(text), call_context)));
  co_return std::move(results.front());
}

Task<Result<bool>> Session::receive_copy_data(std::string* piece) {
  while (piece->size() < kCopyPieceBytes) {
    if (scheduler_.should_yield()) co_await scheduler_.next_turn(start_.pool_user());
    const Result<Message> message = co_await connection_.read(true, kMessageBytesMax, calls_.deadline(), calls_.token());
    if (!message && message.error().code() == ErrorCode::kMalformedFrame)
      terminate(message.error().with(SqlState::kProtocolViolation));
    WEIR_CO_CHECK(calls_.check());
    if (!message) co_return fail(message.error());
    WEIR_CO_CHECK(message->admitted);
    Reader fields(message->fields);
    switch (static_cast<Request>(message->type)) {
      case Request::kCopyData: *piece += as_text(message->fields); break;
      case Request::kCopyDone: co_return true;
      case Request::kCopyFail:
        co_return fail(SqlState::kQueryCanceled, fmt::format("COPY from stdin failed: {}", read_cstring(fields)));
      case Request::kFlush:
      case Request::kSync: break;  // clients send them before they know that the statement is a COPY
      default:
        terminate(Error(SqlState::kProtocolViolation,
                        fmt::format("unexpected message type {} during COPY from stdin", static_cast<uint8_t>(message->type))));
        co_return fail(ErrorCode::kCancelled);
    }
  }
  co_return false;
}

// After an error the client may still send data, which handle_extended_message() discards.
Task<Result<Session::Outcome>> Session::copy_in(std::string_view text, CopyOptions options) {
  const auto input = std::make_shared<engine::CopyInput>();
  Result<engine::StatementResult> passed = co_await pass_copy_input(text, input);
  if (!passed) co_return fail(passed.error());
  const bool is_binary = options.format == CopyOptions::Format::kBinary;
  if (!options.date_order && settings().find("datestyle") == sql::kDayFirstDateStyle)
    options.date_order = codec::DateOrder::kDayFirst;
  CopyReader reader(std::move(options), input->table, input->columns);
  const auto start = [&] { return reader.start(); };
  WEIR_CO_CHECK(co_await compute(text.size(), start));
  out_.begin_copy(true, is_binary, input->columns.fields.size());
  WEIR_CO_CHECK(co_await connection_.send());
  std::string received;
  while (passed && !input->is_last) {
    WEIR_CO_TRY(const bool is_done, co_await receive_copy_data(&received));
    // One message may be much larger than a piece.
    for (std::string_view rest = received; passed && !input->is_last && (is_done || !rest.empty());) {
      const std::string_view piece = rest.substr(0, kCopyPieceBytes);
      rest.remove_prefix(piece.size());
      input->is_last = is_done && rest.empty();
      // Even a small piece can complete a long line.
      const auto convert = [&] { return reader.add(piece, input->is_last); };
      Result<std::vector<engine::CopyBatch>> batches = co_await compute(kCopyPieceBytes, convert);
      if (!batches) {
        passed = fail(batches.error());
        break;
      }
      input->batches = std::move(*batches);
      passed = co_await pass_copy_input(text, input);
    }
    received.clear();
  }
  for (const std::string& note : reader.notes()) warn(note);
  if (!passed) co_return fail(passed.error());
  if (!input->records.empty()) transaction_.record_change();
  co_return Outcome{.tag = std::move(passed->tag), .warnings = std::move(passed->warnings)};
}

}  // namespace weir::pgwire
