// Finds columns in the schema of a Parquet file, and converts their values to SQL types. Pure.
//
// Input: untrusted.
//
// Errors: kMalformedFile, kUnsupportedFeature.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "weir/lake/column_type.h"
#include "weir/lake/parquet/parquet_reader.h"
#include "weir/lake/parquet/thrift_reader.h"

namespace weir::lake {

struct ParquetLeaf {
  ColumnType wanted;
  size_t index = 0;  // among the column chunks of a row group
  PhysicalType physical = PhysicalType::kByteArray;
  size_t width = 0;  // of a value; 0 for kByteArray
  bool has_milliseconds = false;
  // Definition levels.
  uint32_t empty_list_level = 0;
  uint32_t value_level = 0;
};

// `schema` is FileMetaData.schema. Returns a leaf for each field of `projection`, or nullopt if the file lacks it.
Result<std::vector<std::optional<ParquetLeaf>>> find_parquet_leaves(const ThriftValue& schema,
                                                                    const ParquetProjection& projection);

// Adds a result of ValueDecoder::next() to a column of the kind `leaf.wanted.kind`. Returns false if that cannot hold it.
bool add_parquet_value(const ParquetLeaf& leaf, std::string_view value, columnar::ColumnBuilder& into);

}  // namespace weir::lake
