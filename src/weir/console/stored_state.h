// The small entries that all users of the console share and that survive a restart: acknowledgements, and the topics that MQTT
// clients publish to. A node keeps them in the metadata log, and `weir sql run` in a file.
//
// Shard: runs on the HTTP server's shard.
//
// Format: see docs/formats/console-state.md.
//
// Invariants: a section has at most kEntriesMax entries; the oldest are removed first.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "weir/runtime/environment.h"
#include "weir/runtime/semaphore.h"

namespace weir::console {

inline constexpr std::string_view kAcknowledgedSection = "acknowledged.";
inline constexpr std::string_view kMqttSection = "mqtt.";  // by topic ID

class StoredState {
 public:
  static constexpr size_t kEntriesMax = 10'000;

  struct Entry {
    TimestampMs time = 0;
    std::string text = {};
  };
  using Entries = std::map<std::string, Entry>;

  virtual ~StoredState() = default;
  runtime::Task<Result<Entries>> read(std::string_view section);
  runtime::Task<Result<void>> put(std::string_view section, Entries entries);
  runtime::Task<Result<void>> remove(std::string_view section, std::string key);

 protected:
  using Values = std::map<std::string, std::string>;
  using Changes = std::map<std::string, std::optional<std::string>>;  // nullopt deletes

 private:
  virtual runtime::Task<Result<Values>> load() = 0;
  virtual runtime::Task<Result<void>> store(Changes changes) = 0;
};

class FileState final : public StoredState {
 public:
  FileState(runtime::Environment& env, std::string path) : env_(env), path_(std::move(path)) {}

 private:
  runtime::Task<Result<Values>> load() override;
  runtime::Task<Result<void>> store(Changes changes) override;

  runtime::Environment& env_;
  const std::string path_;
  runtime::Semaphore writing_{1};
};

}  // namespace weir::console
