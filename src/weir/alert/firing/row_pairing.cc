#include "weir/alert/firing/row_pairing.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <optional>
#include <span>
#include <string>

#include "weir/alert/delivery/report.h"

namespace weir::alert {
namespace {

// As text, so that a column may have changed its type.
using RowSignature = std::vector<std::optional<std::string>>;

RowSignature row_signature(const Row& row, const columnar::Schema& schema, std::span<const size_t> columns) {
  RowSignature signature;
  for (const size_t column : columns) {
    const columnar::Value* const value = find_value(row, schema.fields[column].name);
    signature.push_back(value == nullptr || value->is_null() ? std::nullopt : std::optional(text_of(*value)));
  }
  return signature;
}

}  // namespace

std::vector<std::pair<size_t, size_t>> pair_rows(const Definition& definition, const std::vector<Row>& before,
                                                 const std::vector<Row>& after) {
  if (before.empty() || after.empty()) return {};
  const columnar::Schema& schema = *definition.plan->schema;
  const auto is_missing = [&](size_t column) { return find_value(before.front(), schema.fields[column].name) == nullptr; };
  std::vector<size_t> columns = definition.row_key.value_or(std::vector<size_t>());
  const bool is_exact = !columns.empty() && std::ranges::none_of(columns, is_missing);
  if (!is_exact) {
    // Texts and leading columns tend to name a row, and the others to measure it.
    columns.resize(schema.fields.size());
    std::iota(columns.begin(), columns.end(), 0);
    std::erase_if(columns, is_missing);
    std::ranges::sort(columns, {}, [&](size_t column) {
      return std::pair(schema.fields[column].type.kind != columnar::TypeKind::kText, column);
    });
  }
  std::vector<std::pair<size_t, size_t>> pairs;
  std::vector<bool> is_old_paired(before.size());
  std::vector<bool> is_new_paired(after.size());
  for (;; columns.pop_back()) {
    std::map<RowSignature, std::vector<size_t>> unpaired;
    for (size_t i = before.size(); i-- > 0;) {
      if (!is_old_paired[i]) unpaired[row_signature(before[i], schema, columns)].push_back(i);
    }
    for (size_t i = 0; i < after.size(); ++i) {
      const auto same = is_new_paired[i] ? unpaired.end() : unpaired.find(row_signature(after[i], schema, columns));
      if (same == unpaired.end() || same->second.empty()) continue;
      pairs.emplace_back(same->second.back(), i);
      is_old_paired[same->second.back()] = is_new_paired[i] = true;
      same->second.pop_back();
    }
    if (is_exact || pairs.size() == std::min(before.size(), after.size())) return pairs;
  }
}

}  // namespace weir::alert
