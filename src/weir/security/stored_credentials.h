// The SCRAM credentials and delegation tokens stored in the metadata log.
#pragma once

#include "weir/auth/credentials.h"
#include "weir/metadata/service.h"
#include "weir/metadata/static_config.h"

namespace weir::security {

// The credentials in one image, which must outlive this object. An empty `token_key` (metadata/controller/tokens.h) disables
// tokens.
class ImageCredentials final : public auth::Credentials {
 public:
  ImageCredentials(const metadata::MetadataImage& image, std::string_view token_key) : image_(image), token_key_(token_key) {}

  std::optional<auth::ScramKeys> scram_keys(auth::Hash hash, std::string_view user) const override;
  // PLAIN passwords are stored in each listener's configuration.
  std::optional<auth::Secret> plain_password(std::string_view /*user*/) const override { return std::nullopt; }
  Bytes server_secret() const override { return {}; }
  auth::ScramParameters mock_parameters(auth::Hash hash, std::string_view start_name) const override;
  std::optional<Uuid> user_id(std::string_view user) const override;
  std::optional<auth::TokenLogin> token(std::string_view id) const override;

 private:
  const metadata::MetadataImage& image_;
  std::string_view token_key_;
};

// The credentials in the current image.
//
// Owner: the node.
//
// Shard: runs on the broker shard.
class StoredCredentials final : public auth::Credentials {
 public:
  // `secret` must be unknown to users and stable across restarts.
  StoredCredentials(const metadata::MetadataService& metadata, Bytes secret, std::string token_key = {})
      : metadata_(metadata), secret_(std::move(secret)), token_key_(std::move(token_key)) {}

  std::optional<auth::ScramKeys> scram_keys(auth::Hash hash, std::string_view user) const override {
    return current().scram_keys(hash, user);
  }
  std::optional<auth::Secret> plain_password(std::string_view /*user*/) const override { return std::nullopt; }
  Bytes server_secret() const override { return secret_; }
  auth::ScramParameters mock_parameters(auth::Hash hash, std::string_view start_name) const override {
    return current().mock_parameters(hash, start_name);
  }
  std::optional<Uuid> user_id(std::string_view user) const override { return current().user_id(user); }
  std::optional<auth::TokenLogin> token(std::string_view id) const override { return current().token(id); }

 private:
  ImageCredentials current() const { return {*metadata_.image(), token_key_}; }

  const metadata::MetadataService& metadata_;
  Bytes secret_;
  std::string token_key_;
};

}  // namespace weir::security
