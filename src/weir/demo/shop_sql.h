// The text of demo/shop.sql, embedded at build time.
#pragma once

#include <string_view>

namespace weir::demo {

extern const std::string_view kShopSql;
inline constexpr std::string_view kShopTopic = "shop.events";  // the topic that the script's source reads
inline constexpr std::string_view kShopUnit = "shop.sql";

}  // namespace weir::demo
