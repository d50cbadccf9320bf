#include "weir/lake/parquet/parquet_scan.h"

namespace weir::lake {

runtime::Task<Result<std::optional<columnar::Batch>>> ParquetScan::next() {
  std::optional<std::string> bytes;
  const auto decode = [&]() -> Result<ParquetReader::Step> {
    if (bytes) WEIR_CHECK(reader_.supply(std::move(*bytes)));
    return reader_.next();
  };
  for (;;) {
    Result<ParquetReader::Step> step = co_await env_.offload.run(env_.executor, decode);
    if (!step) co_return fail(step.error().within("cannot read " + store_.location() + '/' + key_));
    memory_bytes_ = reader_.memory_bytes();
    if (!step->wanted) co_return std::move(step->batch);
    WEIR_CO_TRY(bytes, co_await store_.get_range(key_, step->wanted->offset, step->wanted->bytes));
  }
}

}  // namespace weir::lake
