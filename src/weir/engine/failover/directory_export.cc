#include "weir/engine/failover/directory_export.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "weir/chain/topic_log.h"
#include "weir/client/admin.h"
#include "weir/engine/failover/failover.h"
#include "weir/engine/failover/local_files.h"
#include "weir/streams/job/durable_epoch_tracker.h"

namespace weir::engine {
namespace {

constexpr size_t kExportChunkBytes = size_t{2} << 20;
constexpr Duration kExportRequestTimeMax = 60s;
constexpr Duration kExportStoreTimeMax = 5s;
constexpr Duration kAbandonedExportTime = 10min;  // the client reads while the response is written, and then deletes the topic

using JobReaders = std::map<uint64_t, std::set<uint64_t>>;

void add_after_readers(uint64_t job, JobReaders& readers, std::vector<uint64_t>& order) {
  const auto entry = readers.extract(job);
  if (entry.empty()) return;
  for (const uint64_t reader : entry.mapped()) add_after_readers(reader, readers, order);
  order.push_back(job);
}

// An open file stays readable after its job has deleted it.
struct ExportedFile {
  uint64_t job = 0;
  std::unique_ptr<runtime::File> file;
  uint64_t size = 0;
};

// Every file but the last has all images, so the last two suffice. Errors: kNotFound if the job has deleted one meanwhile.
Task<Result<void>> open_last_files(runtime::Disk* disk, uint64_t job, std::string dir, std::vector<ExportedFile>* files) {
  WEIR_CO_CHECK(co_await disk->create_directories(dir));
  WEIR_CO_TRY(std::vector<runtime::DirEntry> entries, co_await disk->list(dir));
  std::erase_if(entries, [](const runtime::DirEntry& entry) { return !entry.name.ends_with(".epochs"); });
  std::vector<ExportedFile> opened;
  for (size_t i = std::max<size_t>(entries.size(), 2) - 2; i < entries.size(); ++i) {
    WEIR_CO_TRY(auto file, co_await disk->open(dir + "/" + entries[i].name, runtime::OpenMode::kRead));
    WEIR_CO_TRY(const uint64_t size, file->size());
    opened.push_back({job, std::move(file), size});
  }
  // Otherwise the job has gone on in a file that is newer than the list, and the copy could be older than the request.
  WEIR_CO_TRY(const std::vector<runtime::DirEntry> now, co_await disk->list(dir));
  for (const runtime::DirEntry& entry : now) {
    if (entry.name.ends_with(".epochs") && (entries.empty() || entry.name > entries.back().name))
      co_return fail(ErrorCode::kNotFound, "the log in " + dir + " changed while it was opened");
  }
  for (ExportedFile& one : opened) files->push_back(std::move(one));
  co_return Result<void>();
}

// A job defers its writes while it catches up. One that cannot store its epoch in time is copied at an earlier one.
Task<void> store_published_epochs(runtime::Executor* executor, const JobManager* jobs, std::vector<uint64_t> ids,
                                  client::Patience patience) {
  std::vector<std::pair<std::shared_ptr<streams::DurableEpochTracker>, uint64_t>> requests;
  for (const uint64_t id : ids) {
    const RunningJob* const job = jobs->find(id);
    if (job == nullptr || !job->is_open() || job->is_stopped() || job->is_paused() || job->has_failed()) continue;
    const auto& [tracker, epoch] = requests.emplace_back(job->job().durable_epoch_tracker(), job->status().frontier.epoch);
    tracker->request(epoch);
  }
  for (const auto& [tracker, epoch] : requests) {
    while (tracker->durable_epoch() < epoch && !tracker->is_lost(epoch)) {
      if (!co_await tracker->changes().wait(*executor, patience.deadline, patience.stop)) co_return;
    }
  }
}

class ExportResponse {
 public:
  ExportResponse(EngineContext& context, Failover& failover, chain::LogTopic topic, runtime::StopToken stop)
      : context_(context), failover_(failover), log_(context.cluster, std::move(topic)), stop_(std::move(stop)) {}

  Task<void> run(ObjectStore* store, const JobManager* jobs) {
    const Result<std::optional<chain::Frame>> request = co_await log_.read(patience());
    if (request && *request) {
      const Result<void> done = co_await respond(store, jobs, as_text((*request)->body.view()) == kExportStateRequest);
      const std::string error = done ? "" : done.error().describe();
      // An earlier process has responded, if this one was fenced.
      if (done || done.error().code() != ErrorCode::kProducerFenced) (void)co_await send(ExportFrame::kEnd, as_bytes(error));
    }
    co_await log_.close();
  }

 private:
  client::Patience patience() const { return {Deadline::at(context_.env.executor.now() + kExportRequestTimeMax), stop_}; }

  Task<Result<void>> send(ExportFrame kind, ByteView body) {
    const char tag = std::to_underlying(kind);
    const std::vector<chain::NewFrame> frames(1, {.parts = {as_bytes(std::string_view(&tag, 1)), body}});
    for (;;) {
      const Result<void> sent = co_await log_.append(frames, patience());
      if (sent || sent.error().code() != ErrorCode::kProducerFenced) co_return sent;
      // The request is followed by an empty link.
      WEIR_CO_TRY(const Offset end, co_await log_.end_offset(patience()));
      WEIR_CO_TRY(const std::optional<chain::Frame> other, co_await log_.read_until(end, patience()));
      if (other) co_return sent;
    }
  }

  Task<Result<std::string>> open(ObjectStore* store, const JobManager* jobs, bool has_state) {
    constexpr int kAttemptsMax = 10;
    if (has_state) {
      const client::Patience soon{Deadline::at(context_.env.executor.now() + kExportStoreTimeMax), stop_};
      co_await store_published_epochs(&context_.env.executor, jobs, downstream_first(store->objects()), soon);
    }
    WEIR_CO_CHECK(co_await store->ddl_lock().acquire(context_.env.executor, 1, Deadline::never(), stop_));
    const runtime::HeldPermit held(store->ddl_lock());
    const Objects& objects = store->objects();
    if (const std::optional<Error>& failure = failover_.catalog().failure()) co_return fail(*failure);
    if (failover_.is_active() && !objects.file.is_empty())
      co_return fail(ErrorCode::kUnavailable, "the objects have moved to the shared catalog; try again");
    CatalogState catalog{.revision = 1, .objects = objects.file};
    WEIR_CO_CHECK(pin_local_objects(objects, failover_.member(), catalog));
    for (const uint64_t job : has_state ? downstream_first(objects) : std::vector<uint64_t>()) {
      Result<void> opened = fail(ErrorCode::kNotFound);
      for (int attempt = 0; attempt < kAttemptsMax && !opened && opened.error().code() == ErrorCode::kNotFound; ++attempt)
        opened = co_await open_last_files(&context_.env.disk, job, jobs->job_dir(job), &files_);
      WEIR_CO_CHECK(opened);
    }
    co_return text_of(catalog);
  }

  Task<Result<void>> respond(ObjectStore* store, const JobManager* jobs, bool has_state) {
    WEIR_CO_TRY(const std::string catalog, co_await open(store, jobs, has_state));
    WEIR_CO_CHECK(co_await send(ExportFrame::kCatalog, as_bytes(catalog)));
    Bytes chunk(kExportChunkBytes);
    uint64_t job = 0;
    for (ExportedFile& one : files_) {
      const std::string number = std::to_string(one.job);
      if (std::exchange(job, one.job) != one.job) WEIR_CO_CHECK(co_await send(ExportFrame::kJob, as_bytes(number)));
      for (uint64_t position = 0; position < one.size;) {
        const MutableBytes into = MutableBytes(chunk).first(std::min<uint64_t>(chunk.size(), one.size - position));
        WEIR_CO_TRY(const size_t size, co_await one.file->read_at(position, into));
        if (size == 0) break;  // the job has truncated a failed write
        WEIR_CO_CHECK(co_await send(ExportFrame::kData, into.first(size)));
        position += size;
      }
      one.file.reset();
    }
    co_return Result<void>();
  }

  EngineContext& context_;
  Failover& failover_;
  chain::TopicLog log_;
  const runtime::StopToken stop_;
  std::vector<ExportedFile> files_;
};

}  // namespace

std::vector<uint64_t> downstream_first(const Objects& objects) {
  const std::map<uint64_t, JobSpec> specs = jobs_of(objects);
  std::map<std::string_view, std::set<uint64_t>> topic_readers;
  JobReaders readers;
  for (const auto& [id, spec] : specs) {
    readers[id];
    for (const streams::SourceDefinition& source : spec.sources) topic_readers[source.topic].insert(id);
    for (const streams::ViewLayout& input : spec.inputs) {
      if (const uint64_t upstream = upstream_job(objects, id, spec, input.name); upstream != 0) readers[upstream].insert(id);
    }
  }
  for (const auto& [id, spec] : specs) {
    for (const DataflowDefinition& dataflow : spec.dataflows) {
      const std::set<uint64_t>& found = topic_readers[written_topic(&dataflow)];
      readers[id].insert(found.begin(), found.end());
    }
  }
  std::vector<uint64_t> order;
  for (const auto& [id, spec] : specs) add_after_readers(id, readers, order);
  return order;
}

void DirectoryExport::check() {
  const Uuid topic = context_.options.membership ? context_.options.membership->export_topic : Uuid();
  if (std::exchange(topic_, topic) == topic) return;
  std::exchange(stop_, {}).request_stop();
  if (!topic.is_zero()) tasks_.spawn(&DirectoryExport::run, this, topic, stop_.token());
}

Task<void> DirectoryExport::run(DirectoryExport* self, Uuid topic, runtime::StopToken stop) {
  EngineContext& context = self->context_;
  const std::string name = self->failover_.names().exports();
  {
    ExportResponse response(context, self->failover_, {name, topic}, stop);
    co_await response.run(&self->store_, &self->jobs_);
  }
  if (!co_await runtime::sleep_until(context.env.executor, context.env.executor.now() + kAbandonedExportTime, stop)) co_return;
  client::Admin admin(context.cluster);
  (void)co_await admin.delete_topic(name, {Deadline::at(context.env.executor.now() + kExportRequestTimeMax), stop});
}

Task<void> DirectoryExport::close() {
  stop_.request_stop();
  (void)co_await tasks_.join();
}

}  // namespace weir::engine
