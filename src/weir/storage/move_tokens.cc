#include "weir/storage/move_tokens.h"

#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "weir/base/bytes.h"

namespace weir::storage {

namespace {

constexpr std::string_view kMovingFile = "moving";
constexpr std::string_view kMovedFile = "moved";
constexpr std::string_view kStays = "stays ";
constexpr uint64_t kTokenBytesMax = 64;

// Returns an empty string if the file cannot be read.
Task<std::string> read_token(runtime::Disk& disk, std::string log_dir, std::string_view file) {
  const Result<Bytes> content = co_await runtime::read_file(disk, fmt::format("{}/{}", log_dir, file), kTokenBytesMax);
  co_return content ? std::string(as_text(*content)) : std::string();
}

Task<Result<void>> write_token(runtime::Disk& disk, std::string log_dir, std::string_view file, std::string token) {
  co_return co_await runtime::write_file_atomically(disk, fmt::format("{}/{}", log_dir, file), to_bytes(token));
}

}  // namespace

Task<Result<void>> write_move_tokens(runtime::Disk& disk, std::string source, std::string copy, std::string token) {
  WEIR_CO_CHECK(co_await write_token(disk, std::move(copy), kMovedFile, token));
  co_return co_await write_token(disk, std::move(source), kMovingFile, std::move(token));
}

Task<Result<void>> mark_move_aborted(runtime::Disk& disk, std::string source) {
  const std::string token = co_await read_token(disk, source, kMovingFile);
  co_return co_await write_token(disk, std::move(source), kMovingFile, fmt::format("{}{}", kStays, token));
}

Task<std::optional<DirectoryKind>> disposition_after_move(runtime::Disk& disk, std::string path, std::string other) {
  const std::string moving = co_await read_token(disk, path, kMovingFile);
  const std::string other_moved = co_await read_token(disk, other, kMovedFile);
  if (!moving.empty() && moving == other_moved) co_return DirectoryKind::kDelete;
  const std::string moved = co_await read_token(disk, path, kMovedFile);
  if (moved.empty()) co_return std::nullopt;
  const std::string other_moving = co_await read_token(disk, other, kMovingFile);
  const bool other_stays = other_moving == fmt::format("{}{}", kStays, moved);
  const bool other_was_recreated = other_moving.empty() && other_moved.empty();  // while this disk was unavailable
  if (other_stays || other_was_recreated) co_return DirectoryKind::kStray;
  co_return std::nullopt;
}

}  // namespace weir::storage
