// Keeps the copies of isolated loads apart from all other objects (docs/schemas.md). sql/names/isolation.h rewrites a text, and
// these checks judge its effects on what exists.
//
// Errors: 55000; 42501 for a change of an object that is not a copy. Also propagates errors from read_topic_extent().
#pragma once

#include <optional>
#include <vector>

#include "weir/engine/authorizer.h"
#include "weir/engine/catalog/objects.h"
#include "weir/engine/context.h"
#include "weir/engine/object_change.h"

namespace weir::engine {

// A schema has either copies or the objects of live loads, and the statements of an isolated load may change only its copies.
Result<void> check_load_statements(const Objects& objects, const std::vector<sql::Prepared>& statements,
                                   const sql::SchemaLoad& load);
// --unit can name the unit of a schema. `removed` are the objects of the unit.
Result<void> check_unit_mode(const std::vector<ObjectEntry>& removed, const std::optional<sql::SchemaLoad>& load);
// Like check_load_statements(), for the objects that are restored, and for those that change because they read others.
Result<void> check_changed_objects(const Objects& before, const Objects& next, const std::vector<ObjectChange>& changes,
                                   const sql::SchemaLoad& load);
// A schema of copies gets no other endpoint, and no endpoint changes its listener because copies come or go.
Result<void> check_endpoint_schemas(const Objects& before, const Objects& next);
// The endpoints of a copy are never public, so they need no permission for that until a rename takes them out of the copy.
void omit_publishing_privileges(const std::vector<sql::Prepared>& statements, const std::optional<sql::SchemaLoad>& load,
                                std::vector<RequiredPrivilege>& required);
std::vector<RequiredPrivilege> publishing_privileges(const Objects& before, const Objects& renamed);
// A copy may write only to new topics and to those of earlier copies. A live object must not get the records of a copy.
Task<Result<void>> check_written_topics(EngineContext* context, const Objects* before, const Objects* next,
                                        const sql::SchemaLoad* load);
// Call it once the topics exist. `notes` becomes ObjectsFile::table_topics.
Task<Result<void>> note_topics_of_copies(EngineContext* context, const Objects* before, const Objects* next,
                                         const sql::SchemaLoad* load, std::vector<TableTopic>* notes);

}  // namespace weir::engine
