#include "weir/engine/catalog/objects.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/catalog/rename_plan.h"
#include "weir/engine/job/job_layout.h"
#include "weir/sql/dashboard.h"

namespace weir::engine {
namespace {

Result<Objects> objects_after(const Objects& before, const std::string& sql, const std::string& unit = "") {
  RemainingObjects rest = without_unit(before, unit, "", {});
  WEIR_TRY(const std::vector<sql::Prepared> prepared, sql::prepare(sql, rest.catalog));
  if (is_rename(prepared.front())) {
    WEIR_TRY(RenamePlan renamed, plan_renames(before, prepared, static_cast<int64_t>(before.file.next_job)));
    return std::move(renamed.next);
  }
  const Names defined = apply_statements(prepared, {.unit = unit}, {}, rest);
  apply_pauses(prepared, rest.file);
  WEIR_TRY(ChangePlan plan, plan_change(before, std::move(rest.file), defined, 1, rest.stopped));
  apply_pauses(prepared, plan.next.file);
  normalize_jobs(plan.next);
  return std::move(plan.next);
}

std::map<uint64_t, std::string> job_descriptions(const Objects& objects) {
  std::map<uint64_t, std::string> jobs;
  for (const auto& [id, spec] : jobs_of(objects)) {
    std::set<std::string> members;
    for (const DataflowDefinition& one : spec.dataflows) {
      std::string text = fmt::format("{} {} {} {} {}", one.name, state_signature(one), spec.paused.contains(one.name),
                                     one.late.has_one_source, fmt::join(one.traced_readers, ","));
      for (const streams::LateRoute& route : one.late.routes) text += " " + route.late_topic;
      members.insert(std::move(text));
    }
    jobs[id] = fmt::format("{}\n", fmt::join(members, "\n"));
  }
  return jobs;
}

std::string objects_description(const Objects& objects) {
  std::string text = text_of(objects.file);
  for (const auto& [name, object] : objects.catalog.all()) {
    const std::vector<std::string> dependents = objects.catalog.dependents(name);
    text += fmt::format("{}: {}; {} reads {} read by {} key {} {} {} {} {}\n", objects.entry(name)->name, object->text,
                        object->is_invalid, fmt::join(object->reads, ","), fmt::join(dependents, ","),
                        fmt::join(object->key, ","), object->comments.size(), objects.catalog.indexes_of(name).size(),
                        objects.definitions.has_dataflow(name), objects.definitions.source(name) != nullptr);
    for (const streams::PlanPtr& plan : {object->plan, object->logical_plan, object->physical_plan})
      text += plan == nullptr ? "-" : streams::text_of(*plan);
    if (object->dashboard != nullptr) text += std::to_string(object->dashboard->queries.front().fingerprint);
  }
  for (const auto& [name, error] : objects.invalid) text += error.message() + "\n";
  for (const auto& [id, job] : job_descriptions(objects)) text += job;
  return text;
}

// {0} is a source, {1} a materialized view, {2} a view, {3} and {4} are any of these, and {5} is a number.
constexpr const char* kRandomDdl[] = {
    "CREATE OR REPLACE SOURCE {0} (k int, v int) WITH (topic = '{0}')",
    "CREATE OR REPLACE SOURCE {0} (extra text, k int, v int) WITH (topic = '{0}')",
    "CREATE OR REPLACE SOURCE {0} (k int, v int) WITH (topic = '{0}', late_topic = 'late{5}')",
    "CREATE OR REPLACE FUNCTION f(x int) RETURNS int LANGUAGE sql RETURN x + {5}",
    "CREATE OR REPLACE VIEW {2} AS SELECT k, v + {5} AS v FROM {3}",
    "CREATE OR REPLACE VIEW {2} AS SELECT k, f(v) AS v FROM {3}",
    "CREATE OR REPLACE MATERIALIZED VIEW {1} AS SELECT k, max(v + {5}) AS v FROM {3} GROUP BY k",
    "CREATE OR REPLACE MATERIALIZED VIEW {1} AS SELECT * FROM {3}",
    "CREATE OR REPLACE MATERIALIZED VIEW {1} AS SELECT k, b.v FROM {3} a JOIN {4} b USING (k)",
    "CREATE OR REPLACE ALERT a{5} AS SELECT k FROM {3} WHERE v > 1",
    "CREATE OR REPLACE SINK out AS SELECT k, min(v) FROM {3} GROUP BY k",
    "CREATE OR REPLACE DASHBOARD d (number 'n' AS SELECT count(*) FROM {3})",
    "CREATE INDEX i{5} ON {1} (v)",
    "COMMENT ON VIEW {3} IS 'c'",
    "ALTER MATERIALIZED VIEW {1} PAUSE",
    "ALTER MATERIALIZED VIEW {1} RESUME",
    "ALTER ALERT a{5} RESUME",
    "DROP SOURCE {0} FORCE",
    "DROP MATERIALIZED VIEW {1} FORCE",
    "DROP VIEW {2} CASCADE",
    "DROP MATERIALIZED VIEW {1}",
    "DROP FUNCTION f FORCE",
    "ALTER MATERIALIZED VIEW {1} RENAME TO m{5}",
};

std::string random_ddl(Prng& random, size_t form) {
  constexpr const char* kNames[] = {"s0", "s1", "m0", "m1", "m2", "m3", "p0", "p1"};
  const char* const names[] = {kNames[random.below(2)], kNames[2 + random.below(4)], kNames[6 + random.below(2)],
                               kNames[random.below(8)], kNames[random.below(8)]};
  return fmt::format(fmt::runtime(kRandomDdl[form]), names[0], names[1], names[2], names[3], names[4], random.below(2));
}

// Property: after any DDL, the objects equal those that a restart plans from their file, on the node that executed it and on one
// that reads only some versions of the file. Fails if a dependent keeps an outdated plan, or if a job misses a change.
TEST(Objects, incremental_planning_equals_a_restart) {
  constexpr size_t kForms = std::size(kRandomDdl);
  std::set<size_t> succeeded;
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    Prng random(seed);
    Objects objects;
    Objects other_node;
    EntryTexts texts;
    for (int step = 0; step < 150; ++step) {
      const size_t form = random.below(kForms);
      std::string sql = random_ddl(random, form);
      while (form + 1 < kForms && random.below(3) == 0) sql += "; " + random_ddl(random, random.below(kForms - 1));
      SCOPED_TRACE(fmt::format("seed {}, step {}: {}", seed, step, sql));
      Result<Objects> next = objects_after(objects, sql, random.below(8) == 0 ? "file" : "");
      if (!next) continue;
      succeeded.insert(form);
      const ObjectsFile stored = parse_objects_file(text_of(next->file, &texts)).value();
      const std::string expected = objects_description(Objects::of(stored));
      ASSERT_EQ(objects_description(*next), expected);
      if (random.below(2) == 0) {
        other_node = Objects::of(stored, &other_node);
        ASSERT_EQ(objects_description(other_node), expected);
      }
      auto old_jobs = job_descriptions(objects);
      auto new_jobs = job_descriptions(*next);
      for (const uint64_t id : changed_jobs(objects, *next)) old_jobs[id] = new_jobs[id];
      ASSERT_EQ(old_jobs, new_jobs);
      objects = std::move(*next);
      for (ObjectEntry& entry : objects.file.objects) {
        if (random.below(3) == 0) entry.previous.reset();  // its replacement has caught up
      }
    }
  }
  EXPECT_EQ(succeeded.size(), kForms);
}

// Property: a change leaves the plans and jobs of unrelated objects alone. Fails if every statement is planned again.
TEST(Objects, only_dependents_are_planned_again) {
  Objects before;
  for (const char* const sql : {"CREATE SOURCE s (v int) WITH (topic = 's'); CREATE MATERIALIZED VIEW other AS SELECT v FROM s",
                                "CREATE VIEW p AS SELECT v FROM s; CREATE MATERIALIZED VIEW reader AS SELECT sum(v) FROM p"})
    before = objects_after(before, sql).value();
  const Objects next = objects_after(before, "CREATE OR REPLACE VIEW p AS SELECT -v AS v FROM s").value();
  for (const Objects& one : {next, Objects::of(parse_objects_file(text_of(next.file)).value(), &before)}) {
    EXPECT_EQ(one.catalog.find("other"), before.catalog.find("other"));
    EXPECT_THAT(changed_jobs(before, one), testing::ElementsAre(2, 3));
  }
}

// Property: a stopped view that relies on an append-only input does not resume with another view of that name. Fails if it would
// receive the retractions of the old rows.
TEST(Objects, resuming_needs_the_history_of_an_input) {
  constexpr const char* kRows = "CREATE MATERIALIZED VIEW appended AS SELECT k, v FROM s";
  Objects objects;
  for (const char* const sql : {"CREATE SOURCE s (k int, v int) WITH (topic = 's', format = 'json')", kRows,
                                "CREATE MATERIALIZED VIEW best AS SELECT DISTINCT ON (k) k, v FROM appended ORDER BY k, v",
                                "DROP MATERIALIZED VIEW appended FORCE", kRows})
    objects = Objects::of(parse_objects_file(text_of(objects_after(objects, sql).value().file)).value());
  const Result<Objects> resumed = objects_after(objects, "ALTER MATERIALIZED VIEW best RESUME");
  ASSERT_FALSE(resumed);
  EXPECT_THAT(resumed.error().message(), testing::HasSubstr("CREATE OR REPLACE"));
}

}  // namespace
}  // namespace weir::engine
