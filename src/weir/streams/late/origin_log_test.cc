#include "weir/streams/late/origin_log.h"

#include <gtest/gtest.h>

#include "weir/streams/late/origin.h"

namespace weir::streams {
namespace {

// Property: a log stays within its limit, and tells only the readers that have missed origins. Fails if records are dropped in
// silence, or are kept after the last reader has consumed them.
TEST(OriginLog, reports_what_it_drops) {
  OriginLog log;
  log.set_readers({"slow"});
  log.limit(1000);
  std::string chunk;
  append_sized(chunk, "key");
  append_sized(chunk, *make_origin("source", "topic", PartitionIndex(0), {}));
  for (int i = 0; i < 100; ++i) {
    log.add(chunk);
    log.publish({});
  }
  EXPECT_LT(log.bytes(), 1200U);
  for (const int64_t position : {0, 98}) {
    OriginIndex index;
    EXPECT_EQ(log.read_after(position, index), 100);
    const RowOrigin origin = index.find("key");
    std::string_view last_topic;
    for (std::string_view rest = *origin; !rest.empty();) last_topic = take_origin_record(rest).topic;
    EXPECT_EQ(last_topic, position == 0 ? "" : "topic");
  }
  log.acknowledge("slow", 100);
  log.publish({});
  EXPECT_EQ(log.bytes(), 0U);
  EXPECT_EQ(log.table().size(), 1U);
}

}  // namespace
}  // namespace weir::streams
