// The plans of the lookups and writes that one session repeats. Lookups are executed on the session's shard.
//
// Owner: Session, which makes one call at a time.
//
// Invariants: a plan is used only while the catalog, the permissions, search_path, TimeZone and DateStyle are those that it was
// made with.
//
// Errors: none. Whenever a function has no result, the caller sends the statement to the engine, which reports any error.
#pragma once

#include <unordered_map>

#include "weir/columnar/time/session_zone.h"
#include "weir/pgwire/query_template.h"
#include "weir/pgwire/row_reader.h"
#include "weir/pgwire/settings.h"

namespace weir::pgwire {

class CallContextSource {
 public:
  virtual CallContext make_call_context(std::string_view sql) = 0;
  virtual const Settings& settings() const = 0;
  // See SessionScheduler.
  virtual Task<Result<void>> offload(FunctionRef<void()> work) = 0;

 protected:
  ~CallContextSource() = default;
};

class PlanCache {
 public:
  static constexpr size_t kEntriesMax = 256;

  // The response to the Describe of a statement.
  struct Description {
    std::string text;
    std::vector<Oid> declared;
    std::vector<Oid> inferred;
    std::optional<columnar::Schema> columns;
  };
  struct Entry {
    engine::GenericPlanPtr plan;
    std::optional<Description> description;  // set by the caller, and discarded with the plan
    uint64_t last_use = 0;
    uint32_t failures = 0;      // consecutive
    uint32_t uses_to_skip = 1;  // a statement that is used once is not planned twice
  };

  // The arguments outlive the cache.
  PlanCache(runtime::Environment& environment, EngineCalls& calls, CallContextSource& session)
      : environment_(environment), calls_(calls), session_(session) {}

  // Discards the plans if the zone or the order of dates changes.
  void set_zone(const columnar::ZoneContext& zone);
  // Discards the plans if the path changes.
  void set_search_path(std::string path);
  // An entry with a plan that may be used now, or null. It is valid until the next call.
  Task<Entry*> find(const QueryTemplate* query, std::span<const ParameterText> bound);
  // All rows of the query, or null.
  Task<std::shared_ptr<RowReader>> read(const QueryTemplate* query, std::span<const ParameterText> bound);
  // For engine::Request::planned_write. It may be null.
  Task<std::shared_ptr<engine::PlannedWrite>> write(const QueryTemplate* query, std::span<const ParameterText> bound);

 private:
  Entry& entry_for(std::string text);
  // Nullopt if a value is invalid or too long.
  std::optional<std::vector<columnar::Value>> parameters_of(const engine::GenericPlan& plan, const QueryTemplate& query,
                                                            std::span<const ParameterText> bound) const;
  std::optional<engine::ResultChunk> run(const engine::GenericPlan& plan, const engine::ServedRows& rows,
                                         const QueryTemplate& query, std::span<const ParameterText> bound) const;

  runtime::Environment& environment_;
  EngineCalls& calls_;
  CallContextSource& session_;
  columnar::ZoneContext zone_;
  std::string search_path_;
  std::unordered_map<std::string, Entry> entries_;  // by the text of the template
  uint64_t uses_ = 0;
  MonoTime turn_ = {};  // the start of the event loop's iteration in which the last read ran
  uint32_t reads_in_turn_ = 0;
};

}  // namespace weir::pgwire
