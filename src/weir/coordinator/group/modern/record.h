// Encodes and decodes the records of modern groups in __consumer_offsets.
//
// A group type lists its records once:
//
//     using Record = std::variant<Change<protocol::XKey, protocol::XValue>, ...>;
//
// The group's state machine produces the records, write() encodes them as rows, and read<Record>() decodes a queued or replayed
// row.
//
// Format: docs/formats/consumer-offsets.md
#pragma once

#include <optional>
#include <variant>
#include <vector>

#include "weir/protocol/versioned.h"

namespace weir::coordinator::modern {

// A typed record. A record without a value is a tombstone.
template <typename K, typename V>
struct Change {
  using Key = K;
  using Value = V;
  Key key;
  std::optional<Value> value;
};

// An encoded record.
struct Row {
  SharedBytes key;
  std::optional<SharedBytes> value;
};
using Rows = std::vector<Row>;

inline constexpr int16_t kValueVersion = 0;  // all record types currently have version 0

// Encodes records as rows. Propagates errors from protocol::encode().
template <typename... Changes>
Result<Rows> write(const std::vector<std::variant<Changes...>>& records) {
  Rows rows;
  rows.reserve(records.size());
  for (const auto& record : records) {
    WEIR_CHECK(std::visit(
        [&](const auto& change) -> Result<void> {
          WEIR_TRY(SharedBytes key, protocol::encode_key(change.key));
          Row& row = rows.emplace_back(std::move(key), std::nullopt);
          if (!change.value) return {};
          WEIR_TRY(row.value, protocol::encode_value(*change.value, kValueVersion));
          return {};
        },
        record));
  }
  return rows;
}

namespace detail {

// Decodes the row as the first alternative of `Record`, from `kIndex` on, that has this record type.
template <typename Record, size_t kIndex = 0>
Result<std::optional<Record>> read_as(int16_t type, const Row& row) {
  using C = std::variant_alternative_t<kIndex, Record>;
  if (type != C::Key::kType) {
    if constexpr (kIndex + 1 < std::variant_size_v<Record>) return read_as<Record, kIndex + 1>(type, row);
    return std::nullopt;
  }
  C change;
  WEIR_TRY(change.key, protocol::decode_key<typename C::Key>(row.key));
  if (row.value) {
    WEIR_TRY(change.value, protocol::decode_value<typename C::Value>(*row.value));
  }
  return Record(std::move(change));
}

}  // namespace detail

// Decodes a row. Returns nullopt for a record of another group type. Errors: kMalformedFrame, kUnsupportedVersion.
template <typename Record>
Result<std::optional<Record>> read(const Row& row) {
  WEIR_TRY(const int16_t type, protocol::leading_number(row.key.view()));
  return detail::read_as<Record>(type, row);
}

}  // namespace weir::coordinator::modern
