#include "weir/storage/journal_metrics.h"

#include "weir/base/metric_text.h"
#include "weir/storage/journal_file.h"
#include "weir/storage/log_manager.h"

namespace weir::storage {

runtime::Task<void> add_journal_metrics(std::string& text, runtime::Disk& disk, const LogManager& logs) {
  const std::vector<DirectoryInfo> directories = logs.directories();
  const auto label_of = [](const DirectoryInfo& directory) { return fmt::format("dir=\"{}\"", escaped_label(directory.path)); };
  const auto add_counter = [&](std::string_view name, std::string_view help, uint64_t JournalCounts::* count) {
    MetricRows rows(text, name, "counter", help);
    for (const DirectoryInfo& directory : directories) rows.add(label_of(directory), directory.journal.*count);
  };
  add_counter("weir_journal_writes_total", "Log writes that the journal has made durable.", &JournalCounts::writes);
  add_counter("weir_journal_commits_total", "Journal commits, each with one fsync.", &JournalCounts::commits);
  add_counter("weir_journal_checkpoints_total", "Journal checkpoints.", &JournalCounts::checkpoints);
  MetricRows corrupt(text, "weir_journal_corrupt", "gauge", "1 while the directory contains a corrupt journal from a crash.");
  for (const DirectoryInfo& directory : directories) {
    if (directory.failure) continue;
    const Result<runtime::DirEntry> kept = co_await disk.stat(fmt::format("{}/{}", directory.path, kCorruptJournalFile));
    corrupt.add(label_of(directory), kept ? 1 : 0);
  }
}

}  // namespace weir::storage
