// What the console reads from the engine, which runs on another shard or in another process. Every result is a value of bounded
// size.
//
// Owner    node. Shard    the HTTP server's.
// Errors   those of engine::Engine; kUnavailable while there is no engine.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/engine.h"

namespace weir::console {

using runtime::Task;

class EngineReader {
 public:
  virtual ~EngineReader() = default;

  // False while calls wait for the engine, or there is none.
  virtual bool is_ready() const = 0;

  virtual Task<Result<std::vector<engine::ObjectStatus>>> objects() = 0;
  // Each by itself, all in one step of the engine: views of one unit agree with each other.
  virtual Task<std::vector<Result<engine::ViewRows>>> read(std::vector<engine::Engine::ReadQuery> queries) = 0;
  // Resolves when something that readers see has changed since `change`, with its number. Errors: kDeadlineExceeded.
  virtual Task<Result<uint64_t>> changed(uint64_t change, Duration within) = 0;
  // Newest first; `alert` empty: of all. Their messages may lack bodies.
  virtual Task<Result<std::vector<alert::Firing>>> firings(std::string alert, size_t limit) = 0;
  virtual Task<Result<alert::Firing>> firing(uint64_t id) = 0;
};

}  // namespace weir::console
