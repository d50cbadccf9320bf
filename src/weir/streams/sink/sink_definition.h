// The definition of a sink, as planned from CREATE SINK.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/plan.h"

namespace weir::streams {

class RowEncoder;  // encode/row_encoder.h

struct ConnectorSinkDefinition;  // connector_sink_definition.h

struct SinkDefinition {
  std::string name;
  PlanPtr plan;
  std::optional<std::vector<size_t>> key;  // columns of the plan; nullopt: the sink is append-only
  std::string topic;
  std::optional<size_t> text = {};  // the column that is written as the raw value, NULL as empty; nullopt: all columns, as JSON
  bool is_transactional = false;    // whole epochs become visible atomically
  std::shared_ptr<const RowEncoder> encoder = {};  // null for JSON and for `text`
  bool writes_dead_letters = false;  // `plan` is a source, and the sink writes the records that the source cannot read
  std::shared_ptr<const ConnectorSinkDefinition> connector = {};  // if set, `topic` is empty
  IdleDefault idle_default = IdleDefault::kShort;
  bool writes_expired_rows = false;  // `plan` computes a view with a ttl, and each row is written before its tombstone
  std::string table_prefix = {};     // precedes the table names of a BatchOutbox
  std::optional<std::vector<size_t>> named_key = {};  // without `key`: the record key, which several rows may share
  bool keeps_deleted_rows = false;                    // on_delete = 'keep': the target keeps the last version of each key

  const std::optional<std::vector<size_t>>& record_key() const { return key ? key : named_key; }
};

}  // namespace weir::streams
