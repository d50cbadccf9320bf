// Tests late topics and the status of event time in a group of engines.
#include "weir/node/tests/sql_group_test.h"

namespace weir {
namespace {

constexpr std::string_view kTimedTable =
    "CREATE TABLE events (at timestamptz, WATERMARK FOR at AS at) WITH (partitions = 1, idle_timeout = '1 hour', late_topic = "
    "'late')";

// Property: each reader reports a late record once and with its offset, whenever its owner crashes, stops or is frozen. Fails if
// a letter is not stored with its epoch, or if a view forgets an origin before its reader in another job has stored the change.
TEST_F(SqlGroupSim, late_records_are_written_once) {
  execute(0, std::string(kTimedTable));
  execute(0, "CREATE SOURCE letters (line text) WITH (topic = 'late', format = 'text')");
  execute(0, "INSERT INTO events VALUES ('2001-01-10')");
  execute(0, "CREATE MATERIALIZED VIEW copied AS SELECT at FROM events");
  for (const std::string_view input : {"events", "copied"}) {
    execute(0,
            fmt::format("CREATE MATERIALIZED VIEW of_{0} AS SELECT count(*), window_end FROM TUMBLE({0}, at, INTERVAL '1 hour') "
                        "GROUP BY window_end",
                        input));
  }
  world_.run_for(5s);
  for (int round = 1; round <= 12; ++round) {
    const size_t owner = owner_of(round % 4 == 0 ? "of_events" : "of_copied");
    const size_t other = (owner + 1) % kMembers;
    execute(other, "INSERT INTO events VALUES ('2001-01-01'), ('2001-01-10')");
    world_.run_for(round * 3ms);
    if (round % 3 == 0) crash(owner);
    if (round % 3 == 1) world_.pause(*machines_[owner], 15s);
    if (round % 3 == 2) stop(owner);
    if (lives_[owner] == nullptr) start(owner);
    world_.run_for(20s);
    expect_soon(other,
                "SELECT count(*), count(DISTINCT _headers ->> '__connect.errors.offset') FROM letters "
                "GROUP BY _headers ->> '__connect.errors.connector.name'",
                Lines(2, fmt::format("{0}|{0}", round)));
  }
}

// Property: every member shows the watermarks and the waits of a job. Fails if the owner's report lacks them.
TEST_F(SqlGroupSim, every_member_shows_event_time) {
  execute(0, std::string(kTimedTable));
  execute(0, "CREATE ALERT slow AS SELECT at FROM events DELAY INTERVAL '1 hour'");
  execute(0, "INSERT INTO events VALUES ('2001-01-10 00:00'), ('2001-01-10 00:01')");
  expect_everywhere("SHOW WATERMARKS", {"slow|events|2001-01-10 00:01:00+00|f|0|00:00:00"});
  world_.run_for(2s);
  for (size_t member = 0; member < kMembers; ++member) {
    EXPECT_THAT(ask(member, "SHOW WAITING FIRINGS"),
                testing::UnorderedElementsAre(testing::HasSubstr("events|0|1 input row waits until event time"),
                                              testing::HasSubstr("events|0|DELAY lasts until event time")));
  }
}

}  // namespace
}  // namespace weir
