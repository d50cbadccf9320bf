// Sends the result of a statement: rows, warnings and the command tag.
#include <fmt/format.h>

#include "weir/pgwire/session.h"

namespace weir::pgwire {

Task<Result<void>> Session::send_result(Outcome* outcome, const std::vector<Format>* formats, bool with_columns, uint64_t limit) {
  RowReader* const rows = outcome->rows.get();
  uint64_t sent = 0;
  if (outcome->copy) co_return co_await copy_out(outcome);
  if (rows != nullptr) {
    WEIR_CO_CHECK(co_await rows->resume());
    const columnar::ZoneContext zone = parsed_settings().zone;
    const bool is_fetch = outcome->tag.starts_with("FETCH");
    const auto format_row = [&] {
      const columnar::TimeZoneScope scope(zone);
      out_.data_row(rows->columns(), rows->batch(), rows->row(), *formats);
      return Result<void>();
    };
    FairMemory::Reservation row_memory = connection_.new_reservation();
    if (with_columns) out_.row_description(rows->columns(), *formats);
    for (; !outcome->remaining_rows || *outcome->remaining_rows > 0; ++sent) {
      if (sent == limit) {
        out_.empty_message('s');
        co_return Result<void>();
      }
      if (rows->awaits_changes() && is_fetch && sent > 0) break;  // FETCH waits only for the first row
      while (rows->awaits_changes()) {
        WEIR_CO_CHECK(co_await connection_.send());
        WEIR_CO_TRY(const engine::Warnings warnings, co_await rows->await_changes());
        warn(warnings);
      }
      if (!rows->has_fetched_row()) {
        WEIR_CO_TRY(const bool has_row, co_await rows->has_next());
        if (!has_row) break;
      }
      const size_t cost = rows->row_cost();
      if (cost <= SessionScheduler::kInlineBytesMax) {
        (void)format_row();  // without a coroutine frame for each row
      } else {
        WEIR_CO_CHECK(reserve_session_memory(row_memory, unsent_row_bytes(cost)));
        WEIR_CO_CHECK(co_await compute(cost, format_row));
      }
      rows->advance();
      if (outcome->remaining_rows) --*outcome->remaining_rows;
      const bool is_full = connection_.has_full_buffer();
      if (is_full) WEIR_CO_CHECK(co_await connection_.send(false));
      if (row_memory.bytes() > 0) (void)row_memory.resize(0);
      if ((is_full || (sent + 1) % SessionScheduler::kRowsPerCheck == 0) && scheduler_.should_yield())
        co_await scheduler_.next_turn(start_.pool_user());
    }
    warn(rows->warnings());
  }
  warn(outcome->warnings);
  notice(outcome->notices);
  const size_t place = outcome->tag.find("{}");
  out_.command_complete(place == std::string::npos ? outcome->tag : fmt::format("{}{}", outcome->tag.substr(0, place), sent));
  co_return co_await connection_.send(false);
}

}  // namespace weir::pgwire
