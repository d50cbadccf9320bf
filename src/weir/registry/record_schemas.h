// The schemas that a group of records names in its prefixes, and the records' keys and values as JSON, for people to read.
//
// Owner: the caller. After `find`, it is pure.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "weir/record/record.h"
#include "weir/registry/schema_reader.h"

namespace weir::registry {

struct DecodedData {
  int32_t schema_id = 0;
  Result<std::string> json;                // an error if the schema is unavailable, or the data does not match it
  const schema::Schema* schema = nullptr;  // owned by RecordSchemas; null if it is unavailable
};

class RecordSchemas {
 public:
  // Sends no request unless a key or value has a prefix. `reader` and `records` must outlive the call.
  static runtime::Task<RecordSchemas> find(SchemaReader* reader, std::span<const record::Record> records,
                                           client::Patience patience);

  // Set if the registry could not be read, as opposed to lacking a schema.
  const std::optional<Error>& read_error() const { return read_error_; }

  // Whether no key or value has a prefix.
  bool empty() const { return schemas_.empty(); }

  // `data` is a key or value of the records. Null if it has no prefix.
  std::optional<DecodedData> decode(const std::optional<ByteView>& data) const;

 private:
  std::map<int32_t, Result<std::shared_ptr<const schema::Schema>>> schemas_;
  std::optional<Error> read_error_;
};

}  // namespace weir::registry
