#include "weir/engine/catalog/edit_planner.h"

#include <random>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "weir/base/rounds_test.h"
#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/catalog/input_facts.h"
#include "weir/engine/job/job_layout.h"

namespace weir::engine {
namespace {

// Loads files over a topic whose records are deleted after each load, and tracks which job has which state.
class EditedPipeline {
 public:
  void load(const std::string& unit, const std::string& sql, bool accepts = false) {
    RemainingObjects rest = without_unit(objects_, unit, "", sql::outline_of(sql).creates);
    const auto prepared = sql::prepare(sql, rest.catalog);
    ASSERT_TRUE(prepared) << prepared.error().message();
    const Names defined = apply_statements(*prepared, {.unit = unit}, {}, rest);
    const auto no_issues = [](const std::string&) { return DataflowFacts(); };
    InputFacts facts{no_issues};
    facts.topics["e"] = {TopicFacts::State::kPresent, {}, {{deleted_, deleted_ + 1}}};
    const EditRequest request{.facts = &facts, .accepts_all = accepts, .accepted = accepts ? defined : Names()};
    Result<ChangePlan> plan = plan_change(objects_, std::move(rest.file), defined, 1, {}, request);
    ASSERT_TRUE(plan) << plan.error().message();
    for (const std::string& name : plan->new_dataflows) plan->next.entry(name)->history.first = {{"e", {}, {deleted_}}};
    apply_pauses(*prepared, plan->next.file);
    normalize_jobs(plan->next);
    move_states(*plan);
    objects_ = Objects::of(parse_objects_file(text_of(plan->next.file)).value(), &objects_);
  }

  void delete_records() { ++deleted_; }
  void finish_backfills() {
    for (ObjectEntry& entry : objects_.file.objects) entry.previous.reset();
  }
  const Objects& objects() const { return objects_; }

  // The most records that the dataflow, or a view below it, has not read.
  int64_t missed_records(const ObjectEntry& entry) const {
    const DataflowDefinition& dataflow = *objects_.dataflow(entry);
    int64_t missed = dataflow.sources.empty() ? 0 : states_.at({entry.job, entry.name});
    for (const streams::ViewLayout& view : dataflow.views) {
      const ObjectEntry* const input = objects_.input_of(entry, view.name);
      if (input == nullptr) return INT64_MAX;
      const ObjectEntry* const local = objects_.version_in_job(view.name, entry.job);
      EXPECT_TRUE(local == nullptr || local == input) << entry.name;
      EXPECT_TRUE(*objects_.dataflow(*input)->plan()->schema == *view.schema) << entry.name;
      missed = std::max(missed, missed_records(*input));
    }
    return missed;
  }

 private:
  void move_states(const ChangePlan& plan) {
    const auto origins = job_origins(objects_, plan.next);
    std::map<std::pair<uint64_t, std::string>, int64_t> next;
    for (const auto& [id, spec] : jobs_of(plan.next)) {
      ASSERT_FALSE(spec.dataflows.empty());
      for (const DataflowDefinition& dataflow : spec.dataflows) {
        const bool is_fresh = id >= objects_.file.next_job && !origins.contains(id);
        const auto old = states_.find({origins.contains(id) ? origins.at(id).job : id, dataflow.name});
        ASSERT_TRUE(is_fresh ? plan.new_dataflows.contains(dataflow.name) : old != states_.end()) << dataflow.name;
        ASSERT_TRUE(next.emplace(std::pair(id, dataflow.name), is_fresh ? deleted_ : old->second).second) << dataflow.name;
      }
    }
    states_ = std::move(next);
  }

  Objects objects_;
  int64_t deleted_ = 0;
  std::map<std::pair<uint64_t, std::string>, int64_t> states_;  // the records that each has missed, by job and name
};

// The first of two files has `first_size` objects. A variant chooses a filter, a further column and HAVING.
std::string edited_file(const std::vector<unsigned>& variants, size_t first_size, bool is_first) {
  const auto query = [&](size_t i, std::string_view from) {
    return fmt::format("SELECT k, sum(v)::int AS v{} FROM {} WHERE v > {} GROUP BY k{};",
                       (variants[i] & 1) != 0 ? ", count(*)" : "", from, variants[i] / 4,
                       (variants[i] & 2) != 0 ? " HAVING sum(v) > 1" : "");
  };
  const std::vector<std::string> all{
      "CREATE SOURCE e (k int, v int) WITH (topic = 'e');",
      "CREATE MATERIALIZED VIEW a AS " + query(0, "e"),
      "CREATE MATERIALIZED VIEW b AS " + query(1, "a"),
      "CREATE ALERT low AS SELECT k FROM b WHERE v < 5;",
      "CREATE MATERIALIZED VIEW c AS " + query(2, "(SELECT k, v FROM b UNION ALL SELECT k, v FROM e) AS u"),
      "CREATE SINK of_a FROM a;",
      "CREATE SINK of_c AS SELECT k, v FROM c;"};
  return fmt::format("{}", fmt::join(is_first ? std::span(all).first(first_size) : std::span(all).subspan(first_size), "\n"));
}

// Property: whatever the edits, no sink or alert reads a version that lacks history until they are accepted, and each dataflow
// has one state, in one job. Fails if a view between them is not saved, or if a restored version is mistaken for a complete one.
TEST(EditPlanner, outputs_keep_the_whole_history_until_accepted) {
  for (unsigned seed = 0; seed < rounds(160) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    EditedPipeline pipeline;
    std::vector<unsigned> variants(3);
    const size_t first_size = 2 + random() % 6;
    const auto load = [&](bool accepts) {
      for (const bool is_first : {true, false})
        pipeline.load(is_first ? "first" : "second", edited_file(variants, first_size, is_first), accepts);
    };
    std::string steps = fmt::format("first file of {}", first_size);
    for (int step = 0; step < 10 && !HasFailure(); ++step) {
      SCOPED_TRACE(steps += fmt::format("; {}", fmt::join(variants, " ")));
      load(false);
      for (const char* const output : {"low", "of_a", "of_c"})
        EXPECT_EQ(pipeline.missed_records(*pipeline.objects().entry(output)), 0) << output;
      for (const ObjectEntry& saved : pipeline.objects().file.saved)
        EXPECT_LE(pipeline.missed_records(saved), step) << saved.name;
      pipeline.delete_records();
      if (random() % 3 != 0) pipeline.finish_backfills();
      for (unsigned& variant : variants) variant = random() % 2 == 0 ? variant : variant ^ (1U << random() % 3);
    }
    load(true);
    EXPECT_TRUE(waiting_outputs(pipeline.objects()).empty());
  }
}

// Property: the three newest versions that were rolled back can be restored with their state, and an older one is rebuilt.
TEST(EditPlanner, keeps_three_reverted_versions) {
  for (const int attempts : {2, 3, 4}) {
    SCOPED_TRACE(attempts);
    EditedPipeline pipeline;
    const auto load = [&](int limit) {
      pipeline.load("file", fmt::format("CREATE SOURCE e (k int, v int) WITH (topic = 'e');"
                                        "CREATE MATERIALIZED VIEW a AS SELECT k, sum(v) FROM e WHERE v > {} GROUP BY k;",
                                        limit));
      pipeline.finish_backfills();
      pipeline.delete_records();
    };
    load(0);
    for (int attempt = 1; attempt <= attempts; ++attempt) {
      load(attempt);
      load(0);
    }
    EXPECT_EQ(pipeline.missed_records(*pipeline.objects().entry("a")), 0);
    load(1);
    EXPECT_EQ(pipeline.missed_records(*pipeline.objects().entry("a")), attempts <= 3 ? 1 : 9);
  }
}

}  // namespace
}  // namespace weir::engine
