// Formats the records that `weir consume` prints, and decodes those that have a schema registry's prefix (docs/decoding.md).
//
// Owner: the command. `context` must outlive it.
//
// Invariants: output to a pipe or file is decoded only with --decode.
#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "weir/cli/consume_group.h"
#include "weir/cli/record_format.h"
#include "weir/registry/record_schemas.h"

namespace weir::cli {

class ConsumeOutput {
 public:
  // Errors: kInvalidArgument.
  static Result<RecordFormat> parse_format(const ConsumeArgs& args);

  ConsumeOutput(ClientContext& context, const ConsumeArgs& args, RecordFormat format);

  // Fetches the schemas for the following calls of `print`. Errors: with --decode, the registry cannot be read.
  Task<Result<void>> prepare(std::span<const record::Record> records);

  // A key or value that cannot be decoded is printed as it is stored, with a warning.
  void print(std::string_view topic, PartitionIndex partition, const record::Record& record, std::string& out);

 private:
  std::optional<std::string> decode(bool is_key, PartitionIndex partition, const record::Record& record);

  ClientContext& context_;
  RecordFormat format_;
  bool is_requested_;
  bool is_decoding_;
  registry::SchemaReader reader_;
  registry::RecordSchemas schemas_;
  std::set<int32_t> warned_;  // schema IDs
};

}  // namespace weir::cli
