#include "weir/connect/file/file_listing.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/core.h>

#include "weir/base/text.h"

namespace weir::connect {
namespace {

using LocalKind = runtime::LocalFileInfo::Kind;

// Times are coarse. Among equal ones, the higher number or the earlier date is the older file.
bool is_listed_before(const ListedFile& a, const ListedFile& b) {
  const auto rank = [](const ListedFile& file) {
    constexpr size_t kNumberDigitsMax = 3;
    const std::string_view plain = without_compression_suffix(file.path);
    const std::string_view suffix = plain.substr(plain.rfind('.') + 1);
    const int number = suffix.size() <= kNumberDigitsMax ? parse_integer<int>(suffix, {.min = 0}).value_or(0) : 0;
    return std::tuple(-number, std::string_view(file.path));
  };
  if (a.is_live != b.is_live) return b.is_live;
  return a.info.modified_ns != b.info.modified_ns ? a.info.modified_ns < b.info.modified_ns : rank(a) < rank(b);
}

int64_t latest_link_change_ns(const std::string& path) {
  int64_t latest = 0;
  for (size_t end = 1; end <= path.size(); ++end) {
    if (end < path.size() && path[end] != '/') continue;
    const Result<runtime::LocalFileInfo> info = runtime::local_file_info(path.substr(0, end));
    if (info && info->kind == LocalKind::kLink) latest = std::max(latest, info->modified_ns);
  }
  return latest;
}

class LogFileLister {
 public:
  explicit LogFileLister(const FileScope& scope) : scope_(scope) {}

  Result<FileListing> list(const FilePosition& position) {
    WEIR_CHECK(has_wildcard(position.path) ? add_matches(position.path) : add_single(position.path));
    for (const ListedFile& file : std::vector<ListedFile>(listing_.files))
      if (file.link_ns != 0) add_rotated(file.path, file.log);
    if (!scope_.rotated_path().empty()) WEIR_CHECK(add_rotated_path(position.path));
    for (const RotationScheme& scheme : position.schemes) {
      const Directory& directory = open(scheme.directory);
      for (const std::string& name : directory.names)
        if (is_in_scheme(directory.path + name, scheme))
          add({.path = directory.path + name, .log = scheme.log, .since_ns = scheme.since_ns});
    }
    if (failure_) return fail(*failure_);
    // Of several names of one file, the live one counts.
    std::ranges::sort(listing_.files, {}, [](const ListedFile& file) {
      return std::tuple(!file.is_live, !file.is_matched, file.link_ns == 0, file.since_ns, std::string_view(file.log),
                        std::string_view(file.path));
    });
    std::set<std::pair<uint64_t, uint64_t>> seen;
    std::erase_if(listing_.files,
                  [&](const ListedFile& file) { return !seen.emplace(file.info.device, file.info.inode).second; });
    std::ranges::sort(listing_.files, is_listed_before);
    return std::move(listing_);
  }

  std::vector<ListedFile> list_nearby(const std::string& path) {
    constexpr size_t kNamesMax = 100'000;
    const Directory& top = open(path);
    for (const std::string& name : top.names) add({.path = top.path + name});
    size_t names = 0;
    for (const std::string& child : top.names) {
      const Directory& directory = open(top.path + child + "/");
      names += directory.names.size() + 1;
      if (names > kNamesMax) break;
      for (const std::string& name : directory.names) add({.path = directory.path + name});
    }
    std::ranges::sort(listing_.files, is_listed_before);
    return std::move(listing_.files);
  }

 private:
  struct Directory {
    std::string path;                // canonical, with a final "/"
    std::vector<std::string> names;  // sorted
  };

  // A temporary error must not make files look deleted.
  void report(const Error& error) {
    if (error.code() == ErrorCode::kUnavailable) failure_ = error;
    if (error.code() == ErrorCode::kPermissionDenied) listing_.warnings.push_back(error.message());
  }

  // Returns an empty path for one that is not allowed or leads nowhere.
  std::string resolve(const std::string& path) {
    const Result<std::string> canonical = scope_.allowed_path(path);
    if (!canonical && canonical.error().code() == ErrorCode::kPermissionDenied) report(canonical.error());
    return canonical.value_or("");
  }

  const Directory& open(const std::string& path) {
    const auto [place, is_new] = directories_.try_emplace(path);
    Directory& directory = place->second;
    if (is_new) directory.path = resolve(path);
    if (!is_new || directory.path.empty()) return directory;
    if (!directory.path.ends_with('/')) directory.path += '/';
    Result<std::vector<std::string>> names = runtime::names_in_directory(directory.path);
    if (!names) report(names.error());
    if (names) directory.names = std::move(*names);
    std::erase_if(directory.names, [](const std::string& name) { return name == "." || name == ".."; });
    std::ranges::sort(directory.names);
    return directory;
  }

  // The directory of `file.path` is canonical and allowed.
  void add(ListedFile file) {
    Result<runtime::LocalFileInfo> info = runtime::local_file_info(file.path);
    if (info && info->kind == LocalKind::kLink) {
      file.path = resolve(file.path);
      info = runtime::local_file_info(file.path);
    }
    if (!info) report(info.error());
    if (!info || info->kind != LocalKind::kRegular) return;
    file.info = *info;
    file.is_live = file.is_live && !file.is_compressed();
    if (file.is_live && file.path != file.log) file.link_ns = latest_link_change_ns(file.log);
    file.log = with_valid_utf8(file.log);
    listing_.files.push_back(std::move(file));
  }

  // Adds the rotated versions of `path` that are beside it.
  void add_rotated(const std::string& path, const std::string& log) {
    const Directory& directory = open(file_directory_of(path));
    const std::string_view live = file_name_of(path);
    const std::string stem(file_stem_of(path));
    for (auto name = std::ranges::lower_bound(directory.names, stem); name != directory.names.end() && name->starts_with(stem);
         ++name) {
      const std::string_view plain = without_compression_suffix(*name);
      if (may_be_worker_name(plain, live)) continue;
      if (*name != live && (plain == live || is_rotated_name(plain, live))) add({.path = directory.path + *name, .log = log});
    }
  }

  Result<void> add_single(const std::string& path) {
    const Result<std::string> canonical = scope_.allowed_path(path);
    if (canonical) {
      WEIR_CHECK(scope_.allowed_path(file_directory_of(*canonical)));
      const auto file = runtime::LocalFile::open(*canonical);
      if (!file && file.error().code() != ErrorCode::kNotFound) return fail(ErrorCode::kUnavailable, file.error().message());
      add({.path = *canonical, .log = path, .is_live = true, .is_matched = true});
    } else {
      // During a rotation, a link may lead nowhere.
      const Result<std::string> resolved = runtime::canonical_path(path);
      const bool is_dangling = !resolved && resolved.error().code() == ErrorCode::kInvalidArgument;
      if (!is_dangling && (!resolved || canonical.error().code() == ErrorCode::kPermissionDenied)) return fail(canonical.error());
    }
    if (scope_.allowed_path(file_directory_of(path))) add_rotated(path, path);
    return {};
  }

  static std::unexpected<Error> too_many(const std::string& pattern) {
    return fail(ErrorCode::kUnavailable,
                fmt::format("\"{}\" matches more than {} files or directories; remove some, or use a narrower pattern", pattern,
                            FileListing::kMatchesMax));
  }

  // The directories in which the last component of `pattern` is to be matched.
  Result<std::vector<std::string>> directories_of(const std::string& pattern) {
    std::vector<std::string> paths = {file_directory_of(pattern.substr(0, pattern.find_first_of("*?")))};
    WEIR_CHECK(scope_.allowed_path(paths.front()));
    for (std::string rest = pattern.substr(paths.front().size()); rest.contains('/'); rest.erase(0, rest.find('/') + 1)) {
      const std::string component = rest.substr(0, rest.find('/'));
      if (component.empty()) continue;
      for (const std::string& parent : std::exchange(paths, {})) {
        for (const std::string& name : open(parent).names)
          if (matches_wildcard(name, component)) paths.push_back(fmt::format("{}{}/", parent, name));
        if (paths.size() > FileListing::kMatchesMax) return too_many(pattern);
      }
    }
    return paths;
  }

  Result<void> add_matches(const std::string& pattern) {
    WEIR_TRY(const std::vector<std::string> paths, directories_of(pattern));
    const std::string_view last = file_name_of(pattern);
    size_t matches = 0;
    for (const std::string& path : paths) {
      const Directory& directory = open(path);
      for (const std::string& name : directory.names) {
        const bool is_matched = matches_wildcard(name, last);
        if (is_matched && ++matches > FileListing::kMatchesMax) return too_many(pattern);
        std::vector<std::string> logs = live_names_of(name);
        const bool is_wanted = is_matched || matches_wildcard(without_compression_suffix(name), last);
        std::erase_if(logs, [&](const std::string& log) {
          return !matches_wildcard(log, last) || (!is_wanted && may_be_worker_name(name, log));
        });
        if (!is_matched && logs.empty()) continue;
        const auto existing =
            std::ranges::find_if(logs, [&](const std::string& log) { return std::ranges::binary_search(directory.names, log); });
        std::string log = is_matched ? name : logs.back();
        if (existing != logs.end()) log = *existing;
        add({.path = directory.path + name, .log = path + log, .is_live = log == name, .is_matched = is_matched});
      }
    }
    return {};
  }

  // With several logs, a file belongs to the one that shares the most of its name, and then of its path.
  Result<void> add_rotated_path(const std::string& source_path) {
    std::set<std::string> logs;
    for (const ListedFile& file : listing_.files) logs.insert(file.log);
    WEIR_TRY(const std::vector<std::string> paths, directories_of(scope_.rotated_path()));
    for (const std::string& path : paths) {
      const Directory& directory = open(path);
      for (const std::string& name : directory.names) {
        if (!matches_wildcard(name, file_name_of(scope_.rotated_path()))) continue;
        ListedFile file{.path = directory.path + name, .log = has_wildcard(source_path) ? path + name : source_path};
        std::pair<size_t, ptrdiff_t> best;
        for (const std::string& log : logs) {
          if (!name.starts_with(file_stem_of(log))) continue;
          const std::pair shared(file_stem_of(log).size(), std::ranges::mismatch(log, path).in1 - log.begin());
          if (shared > best) file.log = log;
          best = std::max(best, shared);
        }
        add(std::move(file));
      }
    }
    return {};
  }

  const FileScope& scope_;
  std::map<std::string, Directory> directories_;
  FileListing listing_;
  std::optional<Error> failure_;
};

}  // namespace

bool FileListing::has_same_files_as(const FileListing& later) const {
  std::map<std::string_view, const runtime::LocalFileInfo*> before;
  for (const ListedFile& file : files) before[file.path] = &file.info;
  return files.size() == later.files.size() && std::ranges::all_of(later.files, [&](const ListedFile& file) {
           const runtime::LocalFileInfo* const info = before[file.path];
           return info != nullptr && info->inode == file.info.inode && info->created_ns == file.info.created_ns &&
                  (file.is_live ? info->size <= file.info.size : info->size == file.info.size);
         });
}

Result<FileListing> list_log_files(const FileScope& scope, const FilePosition& position) {
  return LogFileLister(scope).list(position);
}

std::vector<ListedFile> list_nearby_files(const FileScope& scope, const std::string& directory) {
  return LogFileLister(scope).list_nearby(directory);
}

bool is_in_scheme(std::string_view path, const RotationScheme& scheme) {
  const std::string_view name = file_name_of(path);
  if (path.substr(0, path.size() - name.size()) != scheme.directory) return false;
  const std::string_view shape = scheme.shape;
  return (name.starts_with(shape.substr(0, shape.find('#'))) && rotation_shape_of(name, scheme.log) == shape) ||
         (is_rotated_name(without_compression_suffix(name), file_name_of(scheme.log)) &&
          !may_be_worker_name(name, file_name_of(scheme.log)));
}

}  // namespace weir::connect
