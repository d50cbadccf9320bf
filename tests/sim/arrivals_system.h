// The system under test of scenario "arrivals": a broker, a SQL engine and a producer, each on its own machine. In some seeds,
// two engines form a group and keep their state in topics. Statements always go to the first.
//
// Calls are made from outside the simulated world, and run it until they are complete.
//
// Errors: a call that fails or misses its deadline throws a Violation, which ends the run.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "scenario.h"
#include "weir/alert/firing/firing.h"
#include "weir/connect/source_connector.h"

namespace weir::sim::arrivals {

// All queries return only numbers and timestamps. Timestamps are in milliseconds.
using Row = std::vector<int64_t>;
using Rows = std::vector<Row>;
inline constexpr int64_t kNull = INT64_MIN;
inline constexpr int64_t kMinuteMs = 60'000;
inline constexpr int64_t kHourMs = 60 * kMinuteMs;
inline constexpr int64_t kDayMs = 24 * kHourMs;

struct QueryResult {
  Rows rows;  // sorted
  std::string warning;
};

struct Record {
  std::string topic;
  int64_t partition = 0;
  std::optional<std::string> key = {};
  std::optional<std::string> value = {};
  int64_t timestamp_ms = -1;  // -1 for the current time
};

enum class WriteMode : uint8_t { kPlain, kCommit, kAbort };

struct SystemOptions {
  int32_t marker_delay_max_ms = 0;
  int64_t tombstone_retention_ms = 0;           // if set, topics are also compacted every second
  uint64_t memory_max = 0;                      // if set, state also spills
  connect::SourceOverride* database = nullptr;  // outlives the system
};

// The context of one seed. The two random streams are independent, so the same query and records can arrive in many ways.
struct Trial {
  runtime::SimWorld& world;
  std::string_view planted;
  Prng content;
  Prng schedule;
  uint64_t acknowledged = 0;
};

inline int64_t pick(Prng& random, std::initializer_list<int64_t> values) { return values.begin()[random.below(values.size())]; }
[[noreturn]] void violate(const char* checker, std::string message);
int64_t number_of(const columnar::Value& value);
std::string text_of(const Rows& rows);
// Describes the missing and the unexpected rows. Empty if there are none. Both arguments are sorted.
std::string difference(const Rows& actual, const Rows& expected);

class System {
 public:
  // The time that a result may take after its last record, and after the recovery from the last fault.
  static constexpr int64_t kResultDelayMaxMs = 10'000;

  System(Trial& trial, SystemOptions options);
  ~System();

  int64_t now_ms() const;
  void sleep_ms(int64_t time_ms);
  void sleep_until_ms(int64_t time_ms) { sleep_ms(time_ms - now_ms()); }
  void advance_engine_clocks_ms(int64_t time_ms);
  void advance_clocks_ms(int64_t time_ms);
  // Adds a line to the output of --trace.
  void trace(std::string_view line);

  void create_topic(std::string name, int64_t partitions);
  // Returns when the records, or the end of their transaction, are acknowledged.
  void write(std::vector<Record> records, WriteMode mode = WriteMode::kPlain);
  // Returns the keys and values of the committed records.
  std::vector<Record> read(std::string topic);

  // Waits for the recovery from the last fault, because DDL during faults is not the subject here.
  void define(const std::string& sql);
  QueryResult query(const std::string& sql);
  // Returns nullopt if the engine is down, or if a fault makes the query fail.
  std::optional<QueryResult> try_query(const std::string& sql);
  std::vector<alert::Firing> firings(std::string alert);
  // Returns the sorted rows for which the backtest fires.
  Rows backtest(const std::string& alert);
  // Subscribes to `view`, and again whenever the subscription ends.
  void subscribe(std::string view);
  // For each subscription so far, the rows after each epoch.
  const std::vector<std::vector<Rows>>& subscriptions() const { return subscriptions_; }

  // Repeats `problem` until it returns an empty text. It has `wait_ms` more than kResultDelayMaxMs.
  void expect_soon(const char* checker, int64_t wait_ms, const std::function<std::string()>& problem);
  void expect_rows(const std::string& sql, const Rows& expected, int64_t wait_ms = 0);

  // Starts a random fault with this probability, in half of the seeds, unless the last one has not ended.
  void maybe_inject_fault(unsigned percent);
  // Stops or crashes the first engine, which starts again by itself.
  void restart_engine(int64_t downtime_ms);
  // Returns the first time from `time_ms` on that is followed by `length_ms` without a fault or a recovery.
  int64_t next_healthy_ms(int64_t time_ms, int64_t length_ms = 0) const;
  void wait_until_healthy() { sleep_until_ms(next_healthy_ms(now_ms())); }

 private:
  struct EngineProcess;
  struct Client;
  struct Member {
    runtime::SimNode* machine = nullptr;
    std::unique_ptr<EngineProcess> process;
  };
  struct Fault {
    int64_t begin_ms = 0;
    int64_t recovered_ms = 0;
  };

  void start_broker();
  void start_engine(Member& member);
  void add_fault(std::string_view description, int64_t length_ms);
  bool is_engine_open() const;
  EngineProcess& wait_for_engine();
  Result<QueryResult> execute(const std::string& sql);

  Trial& trial_;
  runtime::SimWorld& world_;
  const SystemOptions options_;
  Prng random_;
  const bool has_faults_;
  runtime::SimNode& broker_;
  runtime::SimNode& client_machine_;
  std::unique_ptr<Client> client_;
  std::vector<Member> members_;
  std::vector<Fault> faults_;
  std::string subscribed_view_;
  std::vector<std::vector<Rows>> subscriptions_;
};

}  // namespace weir::sim::arrivals
