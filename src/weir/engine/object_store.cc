#include "weir/engine/object_store.h"

namespace weir::engine {
namespace {

constexpr size_t kObjectsFileBytesMax = 64 << 20;

}  // namespace

Task<Result<bool>> ObjectStore::open() {
  runtime::Disk& disk = context_.env.disk;
  const Result<runtime::DirEntry> there = co_await disk.stat(context_.options.dir);
  if (!there && there.error().code() == ErrorCode::kNotFound) co_return false;
  WEIR_CO_CHECK(co_await take_directory());
  const Result<Bytes> bytes = co_await runtime::read_file(disk, path(), kObjectsFileBytesMax);
  if (!bytes && bytes.error().code() == ErrorCode::kNotFound) co_return true;
  if (!bytes) co_return fail(bytes.error());
  Result<ObjectsFile> file = parse_objects_file(as_text(*bytes));
  if (!file) co_return fail(file.error().within(path()));
  Result<Objects> objects = Objects::of(std::move(*file));
  if (!objects) co_return fail(objects.error().within(path()));
  objects_ = std::move(*objects);
  co_return true;
}

Task<Result<void>> ObjectStore::take_directory() {
  if (lock_ != nullptr) co_return Result<void>();
  WEIR_CO_CHECK(co_await context_.env.disk.create_directories(context_.options.dir));
  WEIR_CO_TRY(lock_, co_await context_.env.disk.lock(context_.options.dir + "/.lock"));
  co_return Result<void>();
}

Task<Result<void>> ObjectStore::commit(Objects next) {
  WEIR_CO_CHECK(co_await runtime::write_file_atomically(context_.env.disk, path(), to_bytes(text_of(next.file))));
  objects_ = std::move(next);
  co_return Result<void>();
}

}  // namespace weir::engine
