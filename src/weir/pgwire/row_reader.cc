#include "weir/pgwire/row_reader.h"

#include "weir/base/sql_state.h"

namespace weir::pgwire {

RowReader::RowReader(columnar::SchemaPtr columns, const std::vector<std::vector<columnar::Value>>& rows, std::string warning) {
  found_.columns = columns;
  found_.warning = std::move(warning);
  columnar::BatchBuilder builder(std::move(columns));
  for (const std::vector<columnar::Value>& row : rows) {
    for (size_t column = 0; column < row.size(); ++column) builder.column(column).add_value(row[column]);
    builder.end_row();
    if (builder.is_full()) found_.batches.push_back(builder.finish());
  }
  if (builder.rows() > 0) found_.batches.push_back(builder.finish());
}

RowReader::RowReader(Calls& calls, engine::FetchedRows first, engine::RequestPtr request)
    : calls_(&calls), request_(std::move(request)), found_(std::move(first)) {}

RowReader::~RowReader() { close(); }

void RowReader::close() {
  if (found_.cursor != 0) calls_->close_cursor(std::exchange(found_.cursor, 0));
}

std::unexpected<Error> RowReader::end_with(Error error) {
  close();
  found_.batches.clear();
  batch_ = 0;
  has_failed_ = true;
  return fail(std::move(error));
}

Task<Result<void>> RowReader::resume() {
  if (has_failed_) co_return fail(SqlState::kObjectNotInPrerequisiteState, "the cursor cannot be used after an error");
  if (std::exchange(is_new_, false) || request_ == nullptr || request_->required.empty()) co_return Result<void>();
  const Result<void> allowed = co_await calls_->wait_for(calls_->asker().authorize(request_));
  if (!allowed) co_return end_with(allowed.error());
  co_return Result<void>();
}

Task<Result<bool>> RowReader::has_next() {
  while (batch_ == found_.batches.size()) {
    if (found_.cursor == 0) co_return false;
    Result<engine::FetchedRows> more = co_await calls_->wait_for(calls_->asker().fetch(found_.cursor));
    if (!more) co_return end_with(more.error());  // an abandoned fetch may have taken rows
    found_ = std::move(*more);
    batch_ = 0;
  }
  co_return true;
}

void RowReader::advance() {
  ++count_;
  if (++row_ < batch().rows) return;
  row_ = 0;
  ++batch_;
}

}  // namespace weir::pgwire
