// weir log dump: shows files of a log directory, or all of them below a folder.
#include <dirent.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

#include <fmt/format.h>

#include "weir/cli/any_command.h"
#include "weir/cli/dump/files.h"

namespace weir::cli {
namespace {

constexpr std::string_view kLogPage = R"(weir log: inspect the files of a log directory

usage: weir log dump FILE|DIR... [options]
)";

constexpr std::string_view kLogDumpPage = R"(weir log dump: print the contents of the files of a log directory

usage: weir log dump FILE|DIR... [options]

  FILE                      *.log, *.index, *.timeindex, *.txnindex, *.snapshot, *.checkpoint, leader-epoch-checkpoint,
                            offset checkpoints such as recovery-point-offset-checkpoint, meta.properties,
                            partition.metadata or quorum-state
  DIR                       all such files in the directory and its subdirectories
  --records                 also print the records of each batch; metadata records are decoded
  --json                    print one JSON object per line

The command only reads, and is safe to run while a broker is writing. It reports corruption with its byte position
and then exits with code 1.

examples
  weir log dump /var/lib/weir/log/clicks-0
  weir log dump --records /var/lib/weir/log/__cluster_metadata-0/00000000000000000000.log
)";

struct LogDumpArgs {
  std::vector<std::string> paths;
  bool records = false;
  bool json = false;
};

constexpr int kDepthMax = 16;
constexpr size_t kBufferBytes = 64 * 1024;

// Standard output in large pieces.
struct BufferedOut {
  std::string buffer;

  bool flush() {
    for (std::string_view rest = buffer; !rest.empty();) {
      const ssize_t count = ::write(STDOUT_FILENO, rest.data(), rest.size());
      if (count < 0 && errno == EINTR) continue;
      if (count <= 0) return false;
      rest.remove_prefix(static_cast<size_t>(count));
    }
    buffer.clear();
    return true;
  }
  static bool write(void* to, std::string_view text) {
    auto& self = *static_cast<BufferedOut*>(to);
    self.buffer.append(text);
    return self.buffer.size() < kBufferBytes || self.flush();
  }
};

struct Found {
  std::vector<std::string> files;
  bool failed = false;
};

void fail_path(Found& found, const std::string& path, int error) {
  report(fmt::format("cannot read {}: {}", path, std::generic_category().message(error)));
  found.failed = true;
}

void find_below(const std::string& dir, int depth, Found& found) {
  DIR* stream = opendir(dir.c_str());
  if (stream == nullptr) return fail_path(found, dir, errno);
  std::vector<std::string> names;
  while (const dirent* entry = readdir(stream)) names.emplace_back(entry->d_name);
  closedir(stream);
  std::ranges::sort(names);
  for (const std::string& name : names) {
    if (name == "." || name == "..") continue;
    const std::string path = dir + "/" + name;
    struct stat about;
    if (stat(path.c_str(), &about) != 0) continue;  // gone meanwhile
    if (S_ISDIR(about.st_mode) && depth < kDepthMax)
      find_below(path, depth + 1, found);
    else if (S_ISREG(about.st_mode) && is_known_file(name))
      found.files.push_back(path);
  }
}

int log_dump(const LogDumpArgs& args) {
  Found found;
  for (std::string path : args.paths) {
    while (path.size() > 1 && path.ends_with('/')) path.pop_back();
    struct stat about;
    if (stat(path.c_str(), &about) != 0) {
      fail_path(found, path, errno);
    } else if (S_ISDIR(about.st_mode)) {
      const size_t before = found.files.size();
      find_below(path, 0, found);
      if (found.files.size() == before && !found.failed) {
        report(fmt::format("{} contains no log files", path));
        found.failed = true;
      }
    } else if (is_known_file(std::string_view(path).substr(path.rfind('/') + 1))) {
      found.files.push_back(path);
    } else {
      report(fmt::format("{}: unrecognized file type\nsee weir log dump --help for the supported file names", path));
      found.failed = true;
    }
  }
  BufferedOut out;
  DumpOutput output(args.json, &BufferedOut::write, &out);
  for (const std::string& file : found.files) {
    if (output.is_closed()) break;
    if (!dump_file(file, {.records = args.records}, output)) found.failed = true;
  }
  if (!out.flush() && errno != EPIPE) found.failed = true;
  return found.failed || output.problems() > 0 ? kFailed : kDone;
}

void declare_log_dump(OptionList& options, LogDumpArgs& args) {
  options.texts("paths", args.paths).required();
  options.flag("--records", args.records);
  options.flag("--json", args.json);
}

}  // namespace

extern constinit const Command kLogCommand{"log", kLogPage, nullptr};
extern constinit const Command kLogDumpCommand{"log dump", kLogDumpPage, &command::action<declare_log_dump, log_dump>};

}  // namespace weir::cli
