// Keeps a thread that must not block from waiting for the disk when it reads temporary files.
#pragma once

namespace weir::runtime {

// While one exists, TemporaryFile::read_at() on its thread fails unless all of the bytes are in the page cache. It always fails
// on a file system that cannot tell. A scope must not span a suspension.
class CachedReadScope {
 public:
  CachedReadScope();
  CachedReadScope(const CachedReadScope&) = delete;
  CachedReadScope& operator=(const CachedReadScope&) = delete;
  ~CachedReadScope();

  // Whether a read has failed in this scope.
  bool has_missed() const;

 private:
  unsigned misses_before_;
};

}  // namespace weir::runtime
