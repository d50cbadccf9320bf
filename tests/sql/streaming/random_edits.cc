#include "random_edits.h"

#include <fmt/format.h>

#include "edit_model.h"
#include "random_records.h"
#include "replay_edits.h"
#include "weir/columnar/time/time_text.h"
#include "weir/streams/sink/topic_sink.h"

namespace weir::replay {
namespace {

constexpr int kEditsPerSequence = 8;

class EditSequence {
 public:
  EditSequence(Views::Mode mode, Prng& random, streams::PlantedBug planted)
      : random_(random), views_(mode, random.next()), model_(random) {
    pipeline_.plant(planted);
  }

  const std::string& log() const { return log_; }

  void run() {
    for (const std::string& text : model_.statements()) {
      log_ += text + "\n";
      pipeline_.add(value_or_throw(sql::prepare(text, catalog_)).front());
    }
    for (int edits = 0; edits <= kEditsPerSequence; ++edits) {
      for (uint64_t epochs = edits == kEditsPerSequence ? 3 : random_.below(3); epochs > 0; --epochs) {
        produce();
        finish_epoch();
      }
      if (edits == kEditsPerSequence) return;
      produce();
      if (!views_.hold_pending()) finish_epoch();
      views_.trim("e");
      views_.trim("t");
      while (!try_edit()) {
      }
    }
  }

 private:
  void produce() {
    const int64_t count = random_.between(0, 16);
    for (const std::string source : {"e", "t"}) {
      const std::vector<std::string> columns{source == "e" ? "n=serial" : "n=int:12",
                                             "k=int:4?",
                                             "s=text:2?",
                                             "v=int:10?",
                                             "w=int:6?",
                                             model_.accepts_late_records() ? "at=time:60:1500" : "at=time:60:0"};
      for (Record& record : random_records(views_.source(source), columns, model_.records(), count, now_, random_))
        views_.produce(source, std::move(record));
    }
    model_.add_records(count);
  }

  void finish_epoch() {
    // An operator may store its watermark late in an epoch without input, so the watermark advances by whole minutes.
    const int64_t watermark = model_.records();
    for (const auto& [source, count] : views_.pending()) views_.deliver(source, count);
    views_.raise_watermark(first_time_ + watermark * 60'000'000);
    model_.advance_watermark(watermark);
    views_.finish_epoch(now_);
    compare(model_.name(), model_.expected_query());
    compare("reader", model_.reader_query());
    const size_t unsent = dynamic_cast<const streams::TopicSink&>(views_.output("forwarded")).outbox().unsent();
    if (std::cmp_not_equal(unsent, model_.records()))
      throw Failure{fmt::format("the sink has {} of {} records", unsent, model_.records())};
  }

  void compare(const std::string& view, const std::string& text) {
    const auto query = std::get<sql::SelectRows>(value_or_throw(sql::prepare(text, catalog_, nullptr, now_)).front().what);
    RowWeights difference;
    add_rows(value_or_throw(views_.query(*query.plan, now_)), query.names.size(), difference);
    for (const auto& [row, weight] : views_.rows(view)) difference[row] -= weight;
    std::string rows;
    for (const auto& [row, weight] : difference) {
      if (weight != 0) rows += fmt::format("\n  {}: {}", weight > 0 ? "missing" : "unexpected", row);
    }
    if (!rows.empty())
      throw Failure{fmt::format("after {} records, view {} differs from {}{}", model_.records(), view, text, rows)};
  }

  // An edit that would rebuild the view is only planned.
  bool try_edit() {
    constexpr std::array<std::string_view, 4> kOutcomes{"exact", "new limits", "from now on", "rebuilt"};
    EditModel edited = model_;
    const std::optional<EditModel::Outcome> outcome = edited.edit(random_);
    if (!outcome) return false;
    const std::string_view expected = kOutcomes[static_cast<size_t>(*outcome)];
    const Pipeline::Edit edit{edited.statements(), model_.name(), *outcome == EditModel::Outcome::kRebuilt};
    const std::vector<std::string> before = model_.statements();
    log_ += fmt::format("-- after {} records: {}\n", model_.records(), expected);
    for (size_t i = 0; i < before.size(); ++i) log_ += before[i] == edit.statements[i] ? "" : edit.statements[i] + "\n";
    Pipeline::Outcomes outcomes = pipeline_.replace(edit);
    if (!outcomes[edited.name()].starts_with(expected)) throw Failure{"the outcome is: " + outcomes[edited.name()]};
    if (edit.is_dry_run) return false;
    if (edited.keeps_readers() && !outcomes["reader"].starts_with("exact")) throw Failure{"the reader is: " + outcomes["reader"]};
    model_ = std::move(edited);
    return true;
  }

  const columnar::TimestampUs first_time_ = *columnar::parse_timestamptz("2026-01-01 00:00:00");
  const columnar::TimestampUs now_ = *columnar::parse_timestamptz("2030-01-01 00:00:00");
  Prng& random_;
  sql::Catalog catalog_;
  Views views_;
  Pipeline pipeline_{catalog_, views_};
  EditModel model_;
  std::string log_;
};

}  // namespace

void check_random_edits(Views::Mode mode, Prng& random, streams::PlantedBug planted) {
  EditSequence sequence(mode, random, planted);
  try {
    sequence.run();
  } catch (const Failure& failure) {
    throw Failure{failure.message + "\n" + sequence.log()};
  }
}

void check_planted_bug(const std::string& name, int runs, Views::Mode mode, Prng& random) {
  using enum streams::PlantedBug;
  const std::map<std::string, streams::PlantedBug> bugs{{"reopened_window", kReopenedWindow},
                                                        {"swapped_accumulators", kSwappedAccumulators},
                                                        {"lost_outbox", kLostOutbox},
                                                        {"empty_takeover", kEmptyTakeover}};
  if (!bugs.contains(name)) throw Failure{"unknown bug " + name};
  for (int run = 0; run < runs; ++run) {
    Prng same = random;
    try {
      check_random_edits(mode, random, bugs.at(name));
    } catch (const Failure&) {
      return check_random_edits(mode, same);  // the bug must be the cause
    }
  }
  throw Failure{"no sequence has detected the bug"};
}

}  // namespace weir::replay
