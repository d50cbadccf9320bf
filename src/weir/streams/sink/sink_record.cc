#include "weir/streams/sink/sink_record.h"

#include "weir/streams/encode/row_encoder.h"

namespace weir::streams {
namespace {

std::vector<size_t> all_columns_of(const SinkDefinition& sink) {
  std::vector<size_t> columns;
  while (columns.size() < sink.plan->schema->fields.size()) columns.push_back(columns.size());
  return columns;
}

}  // namespace

bool writes_change_events(const SinkDefinition& sink) { return sink.encoder != nullptr && sink.encoder->writes_change_events(); }

SinkRecord::SinkRecord(const SinkDefinition& sink)
    : sink_(sink),
      key_columns_(sink.record_key()),
      key_json_(*sink.plan->schema, key_columns_.value_or(std::vector<size_t>())),
      value_json_(*sink.plan->schema, all_columns_of(sink)) {}

Result<void> SinkRecord::encode(const columnar::Batch& batch, uint32_t row, TimestampMs now) {
  const RowEncoder* const encoder = sink_.encoder.get();
  values_.resize(batch.columns.size());
  for (size_t column = 0; encoder != nullptr && column < values_.size(); ++column)
    values_[column] = batch.columns[column]->value(row);
  value_.clear();
  if (sink_.writes_dead_letters || sink_.text) {
    value_ = text_of(batch.columns[sink_.text.value_or(0)]->value(row));
  } else if (encoder == nullptr) {
    value_json_.append(value_, batch, row);
  } else {
    WEIR_TRY(value_, encoder->value(values_));
    if (!sink_.key && encoder->writes_change_events()) value_ = encoder->change_event("c", {}, value_, now);
  }
  key_.clear();
  if (!key_columns_) return {};
  if (encoder != nullptr) {
    WEIR_TRY(key_, encoder->key(values_));
  } else if (key_columns_->size() == 1) {
    values_[key_columns_->front()] = batch.columns[key_columns_->front()]->value(row);
    key_ = record_key(*sink_.plan->schema, values_, *key_columns_);
  } else {
    key_json_.append(key_, batch, row);
  }
  return {};
}

}  // namespace weir::streams
