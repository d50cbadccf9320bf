#include "weir/connect/cdc/row_counts.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/auth/digest.h"
#include "weir/base/assert.h"
#include "weir/base/parse_prefix.h"
#include "weir/base/text.h"
#include "weir/connect/cdc/events.h"

namespace weir::connect::cdc {
namespace {

constexpr std::string_view kRowKeyStart = R"({"_row_id":")";

}  // namespace

void RowCounts::on_record(std::string_view key, std::optional<std::string_view> value) {
  Digest digest{};
  const size_t number_at = kRowKeyStart.size() + digest.size() + 1;
  if (!key.starts_with(kRowKeyStart) || key.size() <= number_at) return;
  // A tombstone follows the event of a delete, which is the only one with a row in "before".
  if (value && (generation_of(*value) != generation_ || !value->starts_with(R"({"before":null)"))) return;
  const auto copy = parse_prefix<uint32_t>(std::string_view(key).substr(number_at));
  key.copy(digest.data(), digest.size(), kRowKeyStart.size());
  int64_t& count = counts_[digest];
  count = value ? std::max<int64_t>(count, copy) : std::min(count, int64_t{copy} - 1);
  if (count <= 0) counts_.erase(digest);
}

bool RowCounts::count(bool is_added, std::string& row, std::string& key) {
  Digest digest{};
  base64url_encode(auth::digest(auth::Hash::kSha256, as_bytes(row))).copy(digest.data(), digest.size());
  int64_t& count = counts_[digest];
  const int64_t copy = is_added ? ++count : count--;
  if (count == 0) counts_.erase(digest);
  if (copy <= 0) {
    unmatched_deletes_ += is_added ? -1 : 1;
    WEIR_ASSERT(unmatched_deletes_ >= 0, unmatched_deletes_);
    return false;
  }
  key = fmt::format("{}{}.{}\"}}", kRowKeyStart, std::string_view(digest.data(), digest.size()), copy);
  WEIR_ASSERT(row.ends_with('}'));
  row.pop_back();
  row.append(row.size() > 1 ? "," : "").append(key, 1);
  return true;
}

}  // namespace weir::connect::cdc
