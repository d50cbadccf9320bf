// An ObjectStore below a prefix of an S3 bucket. create() is a PUT with If-None-Match.
#include <algorithm>
#include <utility>

#include "weir/s3/client.h"
#include "weir/s3/object_store.h"

namespace weir::s3 {
namespace {

class S3Store final : public ObjectStore {
 public:
  S3Store(std::unique_ptr<Client> client, std::string prefix, std::string catalog_location)
      : client_(std::move(client)), prefix_(std::move(prefix)), catalog_location_(std::move(catalog_location)) {}

  std::string location() const override {
    if (!catalog_location_.empty()) return catalog_location_;
    std::string url = "s3://" + client_->address().bucket + '/' + prefix_;
    url.pop_back();
    return url;
  }

  Task<Result<std::string>> get(std::string key) override { return client_->get(prefix_ + key); }

  Task<Result<std::string>> get_range(std::string key, int64_t offset, int64_t bytes) override {
    return client_->get_range(prefix_ + key, offset, bytes);
  }

  Task<Result<SharedBytes>> read(std::string key, int64_t offset, int64_t bytes) override {
    return client_->read(prefix_ + key, offset, bytes);
  }

  Task<Result<VersionedObject>> get_versioned(std::string key) override { return client_->get_versioned(prefix_ + key); }

  Task<Result<std::vector<std::string>>> list(std::string directory, std::string prefix) override {
    const std::string parent = prefix_ + directory;
    WEIR_CO_TRY(std::vector<std::string> keys, co_await client_->list(parent + prefix));
    std::vector<std::string> names;
    for (std::string& key : keys) {
      if (key.ends_with('/')) key.pop_back();
      // An object with the name of the directory itself is a placeholder that a console has created.
      if (key.size() > parent.size()) names.push_back(key.substr(parent.size()));
    }
    std::ranges::sort(names);  // SeaweedFS lists out of order
    co_return names;
  }

  Task<Result<void>> prepare() override {
    if (!catalog_location_.empty()) co_return Result<void>();
    co_return co_await client_->check_conditional_writes(prefix_ + "metadata/.conditional-write-check");
  }

  Task<Result<void>> put(std::string key, std::string content) override {
    return client_->put(prefix_ + key, std::move(content), PutMode::kReplace);
  }

  Task<Result<void>> create(std::string key, std::string content) override {
    return client_->put(prefix_ + key, std::move(content), PutMode::kIfAbsent);
  }

  Task<Result<std::string>> replace(std::string key, std::string content, std::string version) override {
    return client_->replace(prefix_ + key, std::move(content), std::move(version));
  }

  Task<Result<void>> upload(std::string key, ObjectSource& source) override { return client_->upload(prefix_ + key, source); }

  Task<Result<void>> remove(std::string key) override { return client_->remove(prefix_ + key); }

 private:
  std::unique_ptr<Client> client_;
  std::string prefix_;
  std::string catalog_location_;
};

}  // namespace

std::unique_ptr<ObjectStore> make_s3_store(std::unique_ptr<Client> client, std::string prefix, std::string catalog_location) {
  return std::make_unique<S3Store>(std::move(client), std::move(prefix), std::move(catalog_location));
}

}  // namespace weir::s3
