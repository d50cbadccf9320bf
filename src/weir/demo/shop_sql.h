// The texts of the demos' SQL files and of the shop page, embedded at build time.
#pragma once

#include <string_view>

namespace weir::demo {

extern const std::string_view kShopSql;
inline constexpr std::string_view kShopTopic = "shop.events";  // the topic that the script's source reads
inline constexpr std::string_view kShopUnit = "shop.sql";

extern const std::string_view kStorefrontSql;
extern const std::string_view kStorefrontPage;
inline constexpr std::string_view kStorefrontUnit = "storefront.sql";

extern const std::string_view kSensorsSql;
inline constexpr std::string_view kSensorsTopic = "sensors";
inline constexpr std::string_view kSensorsUnit = "sensors.sql";

}  // namespace weir::demo
