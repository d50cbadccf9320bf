// Derives the privileges that a prepared statement requires. Performs no I/O.
//
// - CREATE: CREATE on the name and READ on the inputs. OR REPLACE also requires DELETE.
// - CREATE SINK: in addition, WRITE on the topic.
// - CREATE INDEX: in addition, ALTER on the view, whose memory it uses.
// - DROP: DELETE, also on the objects that CASCADE drops, but not on the indexes of a dropped view.
// - ALTER ... OWNER: ALTER, and the same privileges on inputs and outputs as CREATE.
// - ALTER ... PAUSE, RESUME, SILENCE and UNSILENCE: ALTER.
// - TEST ALERT: ALTER; for an unsaved alert, what CREATE ALERT needs.
// - SELECT, SUBSCRIBE, COPY, EXPLAIN and SHOW STATISTICS: READ on the inputs.
// - INSERT, UPDATE, DELETE and TRUNCATE: WRITE, by the privilege of that name. UPDATE, DELETE and ON CONFLICT also require READ.
//
// A source, a table or a plain view is only a name for a topic or a query, so the privilege is also required on what it names.
// The privileges of a relation confer that on its topic, but only for its current rows.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "weir/engine/authorizer.h"
#include "weir/engine/catalog/visible_objects.h"
#include "weir/sql/prepare.h"

namespace weir::engine {

struct DataflowDefinition;  // definitions.h
struct ObjectEntry;         // objects_file.h
struct Objects;             // objects.h

// Returns the privileges required by statements that were prepared together. `before` is the full catalog before them.
std::vector<RequiredPrivilege> required_privileges(const std::vector<sql::Prepared>& prepared, const sql::Catalog& before);
// The privileges that an object's owner must have for as long as its job runs.
std::vector<RequiredPrivilege> job_privileges(const sql::Object& object, const sql::Catalog& catalog);
// The privileges needed to read the rows of the object `name`.
std::vector<RequiredPrivilege> read_privileges(std::string_view name, const sql::Catalog& catalog);
// The privileges needed to make that change to the rows of a table.
std::vector<RequiredPrivilege> write_privileges(const sql::Object& table, sql::Privilege change);
// The privileges needed to list the records from which a query is computed. A change event without a key has the earlier row.
std::vector<RequiredPrivilege> record_privileges(const sql::Prepared& query, const sql::Catalog& catalog);

// The topics of the keyed sources of which the dataflows need only the current rows.
Names current_row_topics(std::span<const DataflowDefinition> dataflows);
// For a frozen version. Privileges apply to current definitions, so its owner must be able to compute the earlier ones that it
// still reads.
std::vector<RequiredPrivilege> earlier_definition_privileges(const Objects& objects, const ObjectEntry& version);

// A changed function changes the rows of its dependents, which run with their owners' permissions. It therefore requires the
// privileges to replace them. `removed` are the objects of the previous version of a file.
void add_function_privileges(const std::vector<sql::Prepared>& prepared, const std::vector<ObjectEntry>& removed,
                             const sql::Catalog& before, const sql::Catalog& after, std::vector<RequiredPrivilege>& required);

// Appends `permission` on the topics of the subjects that `format` names in the cluster's own registry.
void add_subject_privileges(const streams::RecordFormat& format, auth::Permission permission,
                            std::vector<RequiredPrivilege>& required);

// A kTopicAuthorizationFailed error that names the missing privilege and, if possible, the command that grants it.
Error permission_denied(const auth::Caller& caller, const RequiredPrivilege& privilege);

}  // namespace weir::engine
