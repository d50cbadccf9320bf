#include "weir/pgwire/row_reader.h"

#include "weir/base/sql_state.h"
#include "weir/pgwire/session_scheduler.h"
#include "weir/streams/batch_bytes.h"

namespace weir::pgwire {

RowReader::RowReader(columnar::SchemaPtr columns, const std::vector<std::vector<columnar::Value>>& rows,
                     engine::Warnings warnings) {
  fetched_.columns = columns;
  fetched_.warnings = std::move(warnings);
  columnar::BatchBuilder builder(std::move(columns));
  for (const std::vector<columnar::Value>& row : rows) {
    for (size_t column = 0; column < row.size(); ++column) builder.column(column).add_value(row[column]);
    builder.end_row();
    if (builder.is_full()) fetched_.batches.push_back(builder.finish());
  }
  if (builder.rows() > 0) fetched_.batches.push_back(builder.finish());
}

RowReader::RowReader(EngineCalls& calls, engine::FetchedRows first, engine::RequestPtr request)
    : calls_(&calls), request_(std::move(request)), fetched_(std::move(first)) {}

RowReader::~RowReader() { close(); }

void RowReader::close() {
  if (fetched_.cursor != 0) calls_->close_cursor(std::exchange(fetched_.cursor, 0));
}

std::unexpected<Error> RowReader::close_with_error(Error error) {
  close();
  fetched_.batches.clear();
  batch_ = 0;
  has_failed_ = true;
  return fail(std::move(error));
}

Task<Result<void>> RowReader::resume() {
  if (has_failed_) co_return fail(SqlState::kObjectNotInPrerequisiteState, "the cursor cannot be used after an error");
  if (std::exchange(are_permissions_checked_, false) || request_ == nullptr || request_->required.empty())
    co_return Result<void>();
  const Result<void> allowed = co_await calls_->wait_for(calls_->backend().authorize(request_));
  if (!allowed) co_return close_with_error(allowed.error());
  co_return Result<void>();
}

Task<Result<void>> RowReader::fetch() {
  Result<engine::FetchedRows> more = co_await calls_->wait_for(calls_->backend().fetch(fetched_.cursor));
  if (!more) co_return close_with_error(more.error());  // an abandoned fetch may have taken rows
  fetched_ = std::move(*more);
  batch_ = 0;
  co_return Result<void>();
}

Task<Result<engine::Warnings>> RowReader::await_changes() {
  if (fetched_.warnings.empty()) WEIR_CO_CHECK(co_await fetch());
  co_return std::exchange(fetched_.warnings, {});
}

Task<Result<bool>> RowReader::has_next() {
  while (batch_ == fetched_.batches.size()) {
    if (fetched_.cursor == 0) co_return false;
    WEIR_CO_CHECK(co_await fetch());
  }
  co_return true;
}

size_t RowReader::row_cost() const {
  size_t bytes = 0;
  for (const columnar::ColumnPtr& column : batch().columns) bytes += column->ends.empty() ? 0 : column->text(row_).size();
  return bytes / SessionScheduler::kValueBytesPerTextByte;
}

size_t RowReader::fetched_bytes() const {
  size_t bytes = 0;
  for (const columnar::Batch& fetched : fetched_.batches) bytes += streams::memory_bytes(fetched);
  return bytes;
}

void RowReader::advance() {
  ++count_;
  if (++row_ < batch().rows) return;
  row_ = 0;
  ++batch_;
}

}  // namespace weir::pgwire
