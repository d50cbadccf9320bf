#include "weir/streams/job/job_parts.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/streams/source/source_columns.h"
#include "weir/streams/view/view.h"

namespace weir::streams {

using runtime::Task;

namespace {

// The plan of a view tells; other parts say it themselves.
std::vector<size_t> columns_read_by(const Part& part, size_t input, size_t columns) {
  if (const auto* const view = dynamic_cast<const View*>(&part))
    return streams::columns_read(*view->definition().plan, part.inputs()[input]);
  std::vector<size_t> read;
  for (size_t column = 0; column < columns; ++column) {
    if (part.reads_column(input, column)) read.push_back(column);
  }
  return read;
}

}  // namespace

JobParts::JobParts(runtime::Environment& env, std::vector<std::unique_ptr<Part>> parts,
                   const std::vector<SourceDefinition>& sources, MemoryLimits limits, Callback<> on_over_limit)
    : env_(env), pace_(env), on_over_limit_(on_over_limit), source_readers_(sources.size()) {
  std::vector<const Part*> all;
  for (std::unique_ptr<Part>& part : parts) {
    const size_t number = members_.size();
    for (size_t input = 0; input < part->inputs().size(); ++input) {
      const std::string& name = part->inputs()[input];
      const auto source = std::ranges::find(sources, name, &SourceDefinition::name);
      const auto member =
          std::ranges::find(members_, name, [](const Member& other) -> const std::string& { return other.part->name(); });
      WEIR_ASSERT(source != sources.end() || member != members_.end(), part->name(), name);
      if (source == sources.end()) {
        member->readers.push_back({number, input});
        continue;
      }
      source_readers_[static_cast<size_t>(source - sources.begin())].push_back(
          {number, input, columns_read_by(*part, input, source->schema->fields.size())});
    }
    all.push_back(part.get());
    auto memory = std::make_unique<PartMemory>(*part, limits, [this, number] { note_overrun(number); });
    members_.push_back({std::move(part), {}, {}, std::move(memory)});
  }
  progress_ = std::make_unique<PartProgress>(all, sources);
}

std::vector<Table*> JobParts::tables(size_t part) const {
  std::vector<Table*> all = members_[part].part->tables();
  all.push_back(&progress_->issues(part).table());
  return all;
}

std::vector<size_t> JobParts::sources_read() const {
  std::vector<size_t> read;
  for (size_t source = 0; source < source_readers_.size(); ++source) {
    if (!source_readers_[source].empty()) read.push_back(source);
  }
  return read;
}

std::vector<size_t> JobParts::columns_read(size_t source) const {
  std::set<size_t> columns;
  for (const Reader& reader : source_readers_[source]) columns.insert(reader.columns.begin(), reader.columns.end());
  return {columns.begin(), columns.end()};
}

uint64_t JobParts::late_rows() const {
  uint64_t rows = 0;
  for (const Member& member : members_) rows += static_cast<uint64_t>(member.part->losses().late.count);
  return rows;
}

Task<void> JobParts::change(size_t source, SourceRows* from, const SourceBatch* batch) {
  for (const Reader& reader : source_readers_[source]) {
    if (members_[reader.part].stopped) continue;
    RowIssue skipped;
    const Batch rows = from->rows_for(*batch, reader.columns, skipped);
    progress_->issues(reader.part).add_skipped(skipped);
    if (rows.rows > 0) co_await change(&reader, &rows);
  }
}

Task<void> JobParts::change(const Reader* reader, const Batch* rows) {
  const Member& member = members_[reader->part];
  for (Step step = Step::kFull; step == Step::kFull && !member.stopped && !is_abandoned();) {
    if (runtime::WaitQueue* const room = member.part->held_up()) {
      co_await pace_.wait(room);
      continue;
    }
    member.memory->step([&] { step = member.part->change(reader->input, *rows); });
    if (pace_.is_over()) co_await rest();
  }
}

Task<void> JobParts::settle(const Frontier* at) {
  Frontier own = *at;
  for (size_t part = 0; part < members_.size(); ++part) {
    const Member& member = members_[part];
    if (member.stopped) continue;
    progress_->prepare(part, own);
    for (Step step = Step::kFull; step == Step::kFull && !is_abandoned();) {
      member.memory->step([&] { step = member.part->settle(own); });
      if (step == Step::kFull && pace_.is_over()) co_await rest();
    }
    if (is_abandoned()) co_return;
    if (member.readers.empty()) continue;
    for (const Batch& rows : member.part->changes()) {
      for (const Reader& reader : member.readers) co_await change(&reader, &rows);
    }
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
    if (member.stopped) continue;
    member.memory->uninterruptible_step([&] { member.part->publish(at); });
    progress_->publish(static_cast<size_t>(&member - members_.data()));
  }
  progress_->end_epoch();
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
  progress_->restored();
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

bool JobParts::is_epoch_full(size_t record_bytes) const {
  return std::ranges::any_of(members_,
                             [&](const Member& member) { return !member.stopped && member.memory->is_epoch_full(record_bytes); });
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
    waits = waits || backlog == PartMemory::Backlog::kDraining;
    // A sink that cannot send does not hold up other parts. It buffers up to half of its limit, which leaves it room to send
    // later. Then it waits if it is alone; otherwise the job ends, so that the sink can continue in a job of its own.
    if (backlog != PartMemory::Backlog::kStalled || !member.memory->is_half_full()) continue;
    const auto is_other = [&](const Member& other) {
      return &other != &member && !other.stopped && other.part->mirrored() == nullptr;
    };
    if (std::ranges::none_of(members_, is_other)) {
      waits = true;
      continue;
    }
    over_limit_ = member.memory->stalled();
    on_over_limit_();
    return false;
  }
  return waits;
}

void JobParts::release_state() {
  for (const Member& member : members_) member.memory->release_state();
}

void JobParts::set_idle() {
  for (const Member& member : members_) member.memory->set_idle();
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
