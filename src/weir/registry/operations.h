// The operations of the REST API. Each is a pure function from the state and a call to a response and the records to write.
#pragma once

#include <algorithm>
#include <initializer_list>
#include <string_view>

#include "weir/registry/call.h"

namespace weir::registry {

// queries.cc
ApiResult<Reply> list_subjects(const Subjects& subjects, const Call& call);
ApiResult<Reply> list_schemas(const Subjects& subjects, const Call& call);
ApiResult<Reply> list_versions(const Subjects& subjects, const Call& call);
ApiResult<Reply> get_version(const Subjects& subjects, const Call& call);
ApiResult<Reply> get_version_text(const Subjects& subjects, const Call& call);
ApiResult<Reply> list_referrers(const Subjects& subjects, const Call& call);
ApiResult<Reply> get_schema(const Subjects& subjects, const Call& call);
ApiResult<Reply> get_schema_text(const Subjects& subjects, const Call& call);
ApiResult<Reply> list_subjects_of_id(const Subjects& subjects, const Call& call);
ApiResult<Reply> list_versions_of_id(const Subjects& subjects, const Call& call);

// registration.cc
ApiResult<Reply> register_schema(const Subjects& subjects, const Call& call);
ApiResult<Reply> look_up_schema(const Subjects& subjects, const Call& call);
ApiResult<Reply> test_compatibility(const Subjects& subjects, const Call& call);

// administration.cc
ApiResult<Reply> delete_subject(const Subjects& subjects, const Call& call);
ApiResult<Reply> delete_version(const Subjects& subjects, const Call& call);
ApiResult<Reply> get_config(const Subjects& subjects, const Call& call);
ApiResult<Reply> put_config(const Subjects& subjects, const Call& call);
ApiResult<Reply> delete_config(const Subjects& subjects, const Call& call);
ApiResult<Reply> get_mode(const Subjects& subjects, const Call& call);
ApiResult<Reply> put_mode(const Subjects& subjects, const Call& call);
ApiResult<Reply> delete_mode(const Subjects& subjects, const Call& call);

// Helpers of the operations.
inline bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::contains(words, word);
}
VersionList without_deleted(VersionList versions);
// Never empty. Errors: kSubjectNotFound.
ApiResult<VersionList> find_subject(const Subjects& subjects, std::string_view subject, bool with_deleted);
// Errors: kSubjectNotFound, kVersionNotFound.
ApiResult<const SubjectVersion*> find_version(const Subjects& subjects, std::string_view subject, int32_t number,
                                              bool with_deleted);
// The version as JSON, with its schema in the format that the call requests.
ApiResult<Reply> version_reply(const Subjects& subjects, const Call& call, const SubjectVersion& version);
// Errors: kNotPermitted in a read-only mode.
ApiResult<void> check_writable(const Subjects& subjects, std::string_view subject);

}  // namespace weir::registry
