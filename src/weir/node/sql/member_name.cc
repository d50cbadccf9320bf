#include "weir/node/sql/member_name.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/topic_name.h"

namespace weir::node {
namespace {

constexpr size_t kMemberFileBytesMax = 8192;
constexpr size_t kMemberHostLengthMax = 64;

}  // namespace

// The file has the name, a line feed, and the path of the directory in which it was written.
runtime::Task<Result<std::string>> default_member_name(runtime::Environment* environment, std::string dir, std::string host) {
  runtime::Disk& disk = environment->disk;
  WEIR_CO_CHECK(co_await disk.create_directories(dir));
  WEIR_CO_TRY(const auto lock, co_await disk.lock(dir + "/.lock"));
  const Result<Bytes> stored = co_await runtime::read_file(disk, dir + "/member", kMemberFileBytesMax);
  if (!stored && stored.error().code() != ErrorCode::kNotFound) co_return fail(stored.error());
  const std::string text(stored ? as_text(*stored) : "");
  std::string name = text.substr(0, text.find('\n'));
  const std::string origin = text.substr(std::min(name.size() + 1, text.size()));
  bool is_valid = is_topic_name(name);
  if (is_valid && origin == dir) co_return name;
  if (is_valid) {
    // The directory was moved, or is named by another path, unless the original still has the name after this write.
    WEIR_CO_CHECK(co_await runtime::write_file_atomically(disk, dir + "/member", to_bytes(name + "\n" + dir)));
    const Result<Bytes> original = co_await runtime::read_file(disk, origin + "/member", kMemberFileBytesMax);
    is_valid = !original || as_text(*original) != text;
  }
  if (is_valid) co_return name;
  host.resize(std::min({host.size(), host.find('.'), kMemberHostLengthMax}));
  std::ranges::replace_if(host, [](char c) { return !is_topic_name_char(c); }, '_');
  name = fmt::format("{}-{:08x}", host, environment->random.word() >> 32);
  WEIR_CO_CHECK(co_await runtime::write_file_atomically(disk, dir + "/member", to_bytes(name + "\n" + dir)));
  co_return name;
}

}  // namespace weir::node
