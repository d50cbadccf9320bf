#include "weir/streams/job_parts.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/streams/source_columns.h"
#include "weir/streams/view.h"

namespace weir::streams {

using runtime::Task;

namespace {

// The plan of a view tells; other parts say it themselves.
std::vector<bool> columns_read_by(const Part& part, size_t input, size_t columns) {
  std::vector<bool> read(columns);
  if (const auto* const view = dynamic_cast<const View*>(&part)) {
    for (const size_t column : streams::columns_read(*view->definition().plan, part.inputs()[input])) read.at(column) = true;
  } else {
    for (size_t column = 0; column < columns; ++column) read[column] = part.reads_column(input, column);
  }
  return read;
}

}  // namespace

JobParts::JobParts(runtime::Environment& env, std::vector<std::unique_ptr<Part>> parts,
                   const std::vector<SourceDefinition>& sources, MemoryLimits limits, std::function<void()> on_over_limit)
    : env_(env), pace_(env), on_over_limit_(std::move(on_over_limit)) {
  for (const SourceDefinition& source : sources) sources_.push_back({source.schema->fields.size(), {}});
  for (std::unique_ptr<Part>& part : parts) {
    const size_t number = members_.size();
    for (size_t input = 0; input < part->inputs().size(); ++input) {
      const std::string& name = part->inputs()[input];
      const auto source = std::ranges::find(sources, name, &SourceDefinition::name);
      const auto member =
          std::ranges::find(members_, name, [](const Member& other) -> const std::string& { return other.part->name(); });
      WEIR_ASSERT(source != sources.end() || member != members_.end(), part->name(), name);
      std::vector<Reader>& readers =
          source != sources.end() ? sources_[static_cast<size_t>(source - sources.begin())].readers : member->readers;
      readers.push_back({number, input});
    }
    auto memory = std::make_unique<PartMemory>(*part, limits, [this, number] { note_overrun(number); });
    members_.push_back({std::move(part), {}, {}, std::move(memory)});
  }
}

std::vector<size_t> JobParts::sources_read() const {
  std::vector<size_t> read;
  for (size_t source = 0; source < sources_.size(); ++source) {
    if (!sources_[source].readers.empty()) read.push_back(source);
  }
  return read;
}

std::vector<size_t> JobParts::columns_read(size_t source) const {
  std::vector<bool> read(sources_[source].columns);
  for (const Reader& reader : sources_[source].readers) {
    const std::vector<bool> some = columns_read_by(*members_[reader.part].part, reader.input, read.size());
    for (size_t column = 0; column < read.size(); ++column) read[column] = read[column] || some[column];
  }
  std::vector<size_t> columns;
  for (size_t column = 0; column < read.size(); ++column) {
    if (read[column]) columns.push_back(column);
  }
  return columns;
}

uint64_t JobParts::late_rows() const {
  uint64_t rows = 0;
  for (const Member& member : members_) rows += member.part->late_rows();
  return rows;
}

Task<void> JobParts::change(size_t source, const Batch* rows) { return change(&sources_[source].readers, rows); }

Task<void> JobParts::change(const std::vector<Reader>* readers, const Batch* rows) {
  for (const Reader& reader : *readers) {
    const Member& member = members_[reader.part];
    if (member.stopped) continue;
    for (Step step = Step::kFull; step == Step::kFull && !is_abandoned();) {
      if (runtime::WaitQueue* const room = member.part->held_up()) {
        co_await pace_.wait(room);
        continue;
      }
      member.memory->step([&] { step = member.part->change(reader.input, *rows); });
      if (pace_.is_over()) co_await rest();
    }
  }
}

Task<void> JobParts::settle(const Frontier* at) {
  for (const Member& member : members_) {
    if (member.stopped) continue;
    for (Step step = Step::kFull; step == Step::kFull && !is_abandoned();) {
      member.memory->step([&] { step = member.part->settle(*at); });
      if (step == Step::kFull && pace_.is_over()) co_await rest();
    }
    if (is_abandoned()) co_return;
    if (member.readers.empty()) continue;
    for (const Batch& rows : member.part->changes()) co_await change(&member.readers, &rows);
  }
}

Task<void> JobParts::rest() {
  co_await pace_.rest();
  if (!stop_.stop_requested()) co_return;
  if (!stop_seen_at_) stop_seen_at_ = env_.executor.now();
  is_past_grace_ = env_.executor.now() >= *stop_seen_at_ + kStopGrace;
}

// All parts publish, also when one of them exceeds its limit by doing so: views of one job agree at every read.
void JobParts::publish(const Frontier& at) {
  for (const Member& member : members_) {
    if (!member.stopped) member.memory->uninterruptible_step([&] { member.part->publish(at); });
  }
}

void JobParts::durable(uint64_t epoch) {
  for (const Member& member : members_) {
    if (!member.stopped) member.memory->uninterruptible_step([&] { member.part->durable(epoch); });
  }
}

void JobParts::restored() {
  for (const Member& member : members_) {
    const ActivityScope activity(Activity::Kind::kObject, member.part->name());
    member.part->restored();
  }
}

void JobParts::start(runtime::StopToken stop) {
  stop_ = std::move(stop);
  for (const Member& member : members_) member.stopped ? member.memory->set_idle() : member.memory->update();
}

void JobParts::note_overrun(size_t part) {
  if (over_limit_) return;
  over_limit_ = members_[part].memory->over_limit();
  on_over_limit_();
}

bool JobParts::is_epoch_full() const {
  return std::ranges::any_of(members_, [](const Member& member) { return !member.stopped && member.memory->is_epoch_full(); });
}

bool JobParts::needs_store() const {
  return over_limit_ || std::ranges::any_of(members_, [](const Member& member) {
           if (member.stopped) return false;
           return member.memory->is_near_limit() || (member.part->backlog_progress() && member.part->has_outbox());
         });
}

bool JobParts::waits_for_backlog() {
  bool waits = false;
  for (const Member& member : members_) {
    if (member.stopped) continue;
    const PartMemory::Backlog backlog = member.memory->backlog(env_.executor.now());
    // A sink that cannot send does not hold up other parts: it buffers until its limit. Alone, it waits before it gets there.
    const bool is_alone_and_full = members_.size() == 1 && member.memory->is_near_limit();
    waits = waits || backlog == PartMemory::Backlog::kDraining || (backlog == PartMemory::Backlog::kStalled && is_alone_and_full);
  }
  return waits;
}

void JobParts::release_state() {
  for (const Member& member : members_) member.memory->release_state();
}

void JobParts::set_idle() {
  for (const Member& member : members_) member.memory->set_idle();
}

void JobParts::leave_budget() {
  for (const Member& member : members_) member.memory->leave_budget();
}

bool JobParts::has_outbox() const {
  return std::ranges::any_of(members_, [](const Member& member) { return !member.stopped && member.part->has_outbox(); });
}

bool JobParts::wants_epoch(TimestampUs now) const {
  return std::ranges::any_of(members_, [now](const Member& member) { return !member.stopped && member.part->wants_epoch(now); });
}

void JobParts::stop(size_t part, std::string reason) {
  if (members_[part].stopped) return;
  members_[part].stopped = std::move(reason);
  for (const Reader& reader : members_[part].readers) {
    stop(reader.part, fmt::format("it reads \"{}\", which has stopped", members_[part].part->name()));
  }
}

uint64_t JobParts::bytes() const {
  uint64_t bytes = 0;
  for (const Member& member : members_) bytes += member.memory->table_bytes();
  return bytes;
}

}  // namespace weir::streams
