// The passwords and delegation tokens of a cluster, as the metadata log has them.
#pragma once

#include "weir/auth/credentials.h"
#include "weir/metadata/service.h"
#include "weir/metadata/static_config.h"

namespace weir::security {

// Of one image, which outlives it. `token_key`: metadata/controller/tokens.h; without one there are no tokens.
class ImageCredentials final : public auth::Credentials {
 public:
  ImageCredentials(const metadata::MetadataImage& image, std::string_view token_key) : image_(image), token_key_(token_key) {}

  std::optional<auth::ScramKeys> scram_keys(auth::Hash hash, std::string_view user) const override;
  // Those lie in the configuration of each listener.
  std::optional<auth::Secret> plain_password(std::string_view /*user*/) const override { return std::nullopt; }
  Bytes server_secret() const override { return {}; }
  auth::ScramParameters parameters_near(auth::Hash hash, std::string_view near) const override;
  std::optional<Uuid> user_id(std::string_view user) const override;
  std::optional<auth::TokenLogin> token(std::string_view id) const override;

 private:
  const metadata::MetadataImage& image_;
  std::string_view token_key_;
};

// As they are now.
//
// Owner    node. Shard    the broker's.
class StoredCredentials final : public auth::Credentials {
 public:
  // `secret`: what no user can know, the same after each restart.
  StoredCredentials(const metadata::MetadataService& metadata, Bytes secret, std::string token_key = {})
      : metadata_(metadata), secret_(std::move(secret)), token_key_(std::move(token_key)) {}

  std::optional<auth::ScramKeys> scram_keys(auth::Hash hash, std::string_view user) const override;
  std::optional<auth::Secret> plain_password(std::string_view /*user*/) const override { return std::nullopt; }
  Bytes server_secret() const override { return secret_; }
  auth::ScramParameters parameters_near(auth::Hash hash, std::string_view near) const override;
  std::optional<Uuid> user_id(std::string_view user) const override;
  std::optional<auth::TokenLogin> token(std::string_view id) const override;

 private:
  const metadata::MetadataService& metadata_;
  Bytes secret_;
  std::string token_key_;
};

}  // namespace weir::security
