// The groups for which the retention of a topic waits, and the groups in which SQL objects publish their offsets. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace weir {

inline constexpr std::string_view kRetentionReadersOption = "weir.retention.readers";
inline constexpr std::string_view kHoldTimeOption = "weir.retention.hold.max.ms";
inline constexpr std::string_view kHoldBytesOption = "weir.retention.hold.max.bytes";

inline constexpr std::string_view kSqlReaderPrefix = "weir-sql.";  // and the name of a view, sink or alert
// The metadata of an offset in such a group is this text, followed by the name of the publisher.
inline constexpr std::string_view kSqlOffsetMarker = "published by ";

bool is_sql_reader_group(std::string_view group);

// The value of weir.retention.readers: a list of group names, and of prefixes that end in '*'.
class RetentionReaders {
 public:
  explicit RetentionReaders(std::string_view list);

  static bool is_prefix(std::string_view entry) { return entry.ends_with('*'); }
  const std::vector<std::string>& entries() const { return entries_; }
  bool covers(std::string_view group) const;

 private:
  std::vector<std::string> entries_;  // sorted and distinct
};

}  // namespace weir
