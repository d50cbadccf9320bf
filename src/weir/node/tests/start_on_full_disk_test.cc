// Startup on a disk that other programs have filled completely.
#include <gmock/gmock.h>

#include "weir/node/data_path_fixture_test.h"

namespace weir::node {
namespace {

class StartOnFullDisk : public DataPath {
 protected:
  void fill_the_disk() { disk().capacity_bytes = broker().machine.disk().used_bytes(); }
};

// Property: a node starts on a completely full disk, repeatedly, serves its existing records, and accepts new ones when space is
// available. Fails if no space was reserved for startup, leaving the node down until an operator frees some.
TEST_F(StartOnFullDisk, startup_needs_no_free_space) {
  begin(1);
  (void)broker().create_topic("t");
  Wire wire = broker().connect();
  ASSERT_EQ(produce(wire, "t", {"kept"}).error_code, ErrorCode::kNone);
  for (int start = 0; start < 4; ++start) {
    SCOPED_TRACE(start);
    broker().world.run_for(2s);
    fill_the_disk();
    ASSERT_TRUE(broker().power_cycle()) << broker().outcome().error().describe();
    EXPECT_THAT(read_all("t"), testing::ElementsAre("kept"));
  }
  disk().capacity_bytes = runtime::SimDiskOptions().capacity_bytes;
  broker().world.run_for(5s);
  Wire again = broker().connect();
  EXPECT_EQ(produce(again, "t", {"more"}).error_code, ErrorCode::kNone);
}

}  // namespace
}  // namespace weir::node
