#include "weir/connect/sink/dead_letters.h"

#include <optional>
#include <utility>

#include <fmt/core.h>

#include "weir/client/producer.h"
#include "weir/streams/dead_letter.h"
#include "weir/streams/row_record.h"

namespace weir::connect {
namespace {

// A rejected deletion is a tombstone, unless the sink has no key to identify its row.
streams::DeadLetter rejected_row_letter(const SinkRows& sink, const columnar::Batch& rows, const RejectedRow& rejected) {
  std::vector<columnar::Value> values;
  for (const columnar::ColumnPtr& column : rows.columns) values.push_back(column->value(rejected.row));
  std::optional<std::string> key;
  std::optional<std::string> value;
  if (sink.key) key = streams::record_key(*sink.schema, values, *sink.key);
  if (!sink.key || rows.weight(rejected.row) > 0) value = streams::record_value(*sink.schema, values);
  streams::DeadLetter letter = streams::make_dead_letter(
      std::move(key), std::move(value),
      {.object = sink.name, .stage = streams::DeadLetterCause::Stage::kWrite, .reason = rejected.error.message()});
  if (!sink.key && !sink.is_append_only) letter.headers.emplace_back("weir.weight", std::to_string(rows.weight(rejected.row)));
  return letter;
}

}  // namespace

Task<Result<void>> write_dead_letters(runtime::Executor* executor, client::Cluster* cluster, std::string topic,
                                      const SinkRows* sink, const columnar::Batch* rows, std::vector<RejectedRow> rejected,
                                      client::Patience patience) {
  client::ProducerOptions options;
  options.request_bytes_max = streams::kDeadLetterTopicMessageBytes;
  options.must_flush = true;
  client::Producer producer(*cluster, std::move(options));
  std::vector<client::Delivery> deliveries;
  Result<void> sent;
  for (size_t i = 0; i < rejected.size() && sent; ++i) {
    const streams::DeadLetter letter = rejected_row_letter(*sink, *rows, rejected[i]);
    const std::vector<record::Header> headers = letter.header_views();
    client::OutRecord record{.topic = topic, .headers = headers};
    if (letter.key) record.key = as_bytes(*letter.key);
    if (letter.value) record.value = as_bytes(*letter.value);
    Result<client::Delivery> delivery = co_await producer.send(record, patience);
    if (delivery)
      deliveries.push_back(std::move(*delivery));
    else
      sent = fail(delivery.error());
  }
  for (size_t i = 0; i < deliveries.size() && sent; ++i) {
    const Result<client::Stored> stored = co_await deliveries[i].wait(*executor, patience);
    if (!stored) sent = fail(stored.error());
  }
  WEIR_ASSERT(!sent || producer.records_stored() == rejected.size(), producer.records_stored(), rejected.size());
  co_await producer.close();
  if (!sent) co_return fail(sent.error().within(fmt::format("cannot write a rejected row to topic \"{}\"", topic)));
  co_return Result<void>();
}

}  // namespace weir::connect
