#include "weir/connect/sink/recovered_target.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/connect/options.h"
#include "weir/connect/sink/target_history.h"
#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::connect {
namespace {

using Effects = std::vector<RecoveryEffect>;

constexpr std::string_view kReplaceTargetAdvice = "to replace the rows of the target, drop the sink and create it again";

RecoveredTarget stopped_at_target(std::string reason) {
  return {fail(SqlState::kObjectNotInPrerequisiteState, std::move(reason)), Effects{{.kind = RecoveryEffect::Kind::kStopped}}};
}

RecoveredTarget stopped_while_open(const Recovery& open, const ConnectorSink& sink) {
  if (open.is_drill) return stopped_at_target("the target belongs to the original cluster, and this one is a drill");
  return stopped_at_target(
      fmt::format("the target {} a newer commit of the original cluster, which may still run. If it is gone, run weir "
                  "recovery finish, and then ALTER SINK ... RESUME",
                  sink.definition().connector->stores_progress() ? "has" : "may have"));
}

// Whether the user has run RESUME since the last recovery, with KEEP ROWS if the rows of the sink can change.
bool has_chosen_to_continue(const Recoveries& known, const ConnectorSink& sink) {
  constexpr int64_t kUsPerMs = 1000;
  const Recovery* const with_state = last_recovery_with_state(known);
  const int64_t began_at = with_state != nullptr ? with_state->began_at : 0;
  const bool is_resumed = sink.resume().id > 0 && sink.resume().id / kUsPerMs >= began_at;
  return is_resumed && (sink.outbox().rows().is_append_only || sink.resume().keeps_rows);
}

RecoveredTarget stopped_for_choice(const ConnectorSink& sink) {
  const char* const has = sink.definition().connector->stores_progress() ? "has" : "may have";
  if (sink.outbox().rows().is_append_only) {
    return stopped_at_target(fmt::format(
        "the target {} newer rows of the original cluster, which the sink would repeat. ALTER SINK ... RESUME continues", has));
  }
  return stopped_at_target(
      fmt::format("the target {} newer changes of the original cluster, so it would differ from the result. Choose one: {}; or "
                  "ALTER SINK ... RESUME KEEP ROWS continues, and leaves the difference",
                  has, rebuild_advice(sink)));
}

// Translates the offsets of the target to this cluster.
Result<Effects> follow_target_offsets(const Recoveries& known, const std::vector<Uuid>& topics, SinkTarget& target) {
  TargetPosition position = TargetPosition::parse(target.progress.offsets);
  const std::optional<SourceOffsets::Followed> followed = position.offsets.follow(known);
  if (!followed && std::ranges::any_of(topics, [&](Uuid topic) { return position.offsets.has_topic(topic); })) {
    return fail(SqlState::kObjectNotInPrerequisiteState,
                "the target was last written by a cluster that has taken over from this one, so its offsets refer to other "
                "records; fail back first");
  }
  if (followed && !followed->untranslated.empty()) {
    return fail(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("the target has rows of topic \"{}\" that would be repeated, because a restore has renumbered its records",
                    followed->untranslated));
  }
  if (!position.offsets.text().empty()) target.progress.offsets = position.text();
  return followed ? followed->lost : Effects();
}

RecoveredTarget recover_new_sink(const Recoveries& known, const std::vector<Uuid>& topics, ConnectorSink& sink,
                                 SinkTarget& target) {
  CommitOutbox& outbox = sink.outbox();
  // Only a statement that creates or replaces the sink may remove the rows of the target, which can be their last copy.
  const bool may_have_rows =
      !target.progress.id.empty() || target.replaces_rows || !sink.definition().connector->stores_progress();
  const bool keeps_rows = sink.has_lost_state() && may_have_rows;
  if (const Recovery* const open = open_recovery(known); keeps_rows && open != nullptr) return stopped_while_open(*open, sink);
  if (keeps_rows) target.replaces_rows = false;
  if (outbox.resumes(target)) {
    const Result<Effects> lost = follow_target_offsets(known, topics, target);
    if (lost) return {{}, lost->empty() ? std::nullopt : std::optional(*lost)};
    return stopped_at_target(
        fmt::format("{}. To replace its rows, create the sink with existing_rows = 'delete', or for a lake "
                    "with if_exists = 'replace'",
                    lost.error().message()));
  }
  if (!keeps_rows) return {};
  if (!outbox.rows().key || outbox.rows().can_resume)
    return stopped_at_target(
        fmt::format("the sink has lost its state, and would repeat the rows of its target; {}", kReplaceTargetAdvice));
  if (!sink.resume().keeps_rows) return stopped_for_choice(sink);
  outbox.take_over(target, std::nullopt);
  return {{}, Effects{{.kind = RecoveryEffect::Kind::kKeepsRows}}};
}

// An offset among renumbered records is dropped, because the job continues exactly at its own, translated position.
// Returns the lost records whose rows the sink has written, or will write.
Effects follow_own_offsets(const Recoveries& known, CommitOutbox& outbox) {
  Effects lost = TargetPosition::parse(outbox.offsets()).offsets.follow(known).value_or(SourceOffsets::Followed()).lost;
  outbox.follow_offsets([&](const std::string& text) {
    SourceOffsets offsets = TargetPosition::parse(text).offsets;
    (void)offsets.follow(known);
    return offsets.text();
  });
  return lost;
}

// Nullopt if the offsets of the target do not show which rows it has.
std::optional<Effects> take_over_exactly(const Recoveries& known, const std::vector<Uuid>& topics, CommitOutbox& outbox,
                                         SinkTarget target) {
  if (!outbox.rows().can_resume || target.progress.offsets.empty() || outbox.has_held_offsets() || outbox.has_rejected_rows())
    return std::nullopt;
  SourceOffsets own = TargetPosition::parse(outbox.offsets()).offsets;
  (void)own.follow(known);
  Result<Effects> lost = follow_target_offsets(known, topics, target);
  if (!lost || !TargetPosition::parse(target.progress.offsets).offsets.covers(own)) return std::nullopt;
  outbox.take_over(target, target.progress.offsets);
  return std::move(*lost);
}

}  // namespace

RecoveredTarget recover_target(const Recoveries& known, const std::vector<Uuid>& topics, ConnectorSink& sink,
                               SinkTarget& target) {
  CommitOutbox& outbox = sink.outbox();
  if (!outbox.has_base()) return recover_new_sink(known, topics, sink, target);
  if (!outbox.is_recovered()) return {};
  const Recovery* const open = open_recovery(known);
  const bool stores_progress = sink.definition().connector->stores_progress();
  if (open != nullptr && !stores_progress) return stopped_while_open(*open, sink);
  // Without progress in the target, only a clean promotion shows that the original has sent no more.
  if (stores_progress ? !outbox.is_behind(target) : last_recovery_with_state(known)->is_clean()) {
    Effects lost = follow_own_offsets(known, outbox);
    return {{}, lost.empty() ? std::nullopt : std::optional(std::move(lost))};
  }
  if (open != nullptr) return stopped_while_open(*open, sink);
  if (std::optional<Effects> lost = take_over_exactly(known, topics, outbox, target)) return {{}, std::move(lost)};
  if (!has_chosen_to_continue(known, sink)) return stopped_for_choice(sink);
  Effects effects = follow_own_offsets(known, outbox);
  const bool only_repeats = !stores_progress && outbox.rows().is_append_only;
  effects.push_back({.kind = only_repeats ? RecoveryEffect::Kind::kMayRepeat : RecoveryEffect::Kind::kKeepsRows});
  if (stores_progress)
    outbox.take_over(target, std::nullopt);
  else if (!only_repeats)
    outbox.keep_other_rows();
  return {{}, std::move(effects)};
}

std::string rebuild_advice(const ConnectorSink& sink) {
  Options options(sink.definition().connector->options);
  if (options.connector() == "http" && options.text("format").value_or("") == "bulk")
    return "CREATE OR REPLACE SINK with the url of a new index writes the result there";
  if (sink.outbox().rows().is_append_only) return std::string(kReplaceTargetAdvice);
  return "ALTER SINK ... REBUILD replaces the rows that the sink has written";
}

}  // namespace weir::connect
