// From SQL text to what there is to do: parses, binds names and types, plans. Nothing is done here.
//
// Errors   kInvalidArgument with a SQLSTATE and SqlDetail. The message has a sentence, then the line, a caret under the token,
//          what was expected and the nearest name. Only the first mistake is reported; nothing of the text is prepared then.
// Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "weir/base/error.h"
#include "weir/sql/catalog.h"
#include "weir/streams/sink/sink_definition.h"
#include "weir/streams/view/view.h"

namespace weir::sql {

struct CreateSource {  // or a table, which is a source that can be written to
  ObjectPtr object;
  streams::SourceDefinition source;
  int32_t partitions = -1;  // of a table's topic, when it must be made; -1: as the brokers say
};
struct CreateView {  // a plain view: a name for a query
  ObjectPtr object;
};
struct CreateMaterializedView {
  ObjectPtr object;
  streams::ViewDefinition view;
};
struct CreateAlert {
  struct Notification {
    bool is_email = true;
    std::vector<std::pair<std::string, std::string>> arguments;  // name, text with {{column}}; names and columns are checked
  };
  ObjectPtr object;
  streams::PlanPtr plan;
  std::vector<size_t> key;  // columns of the plan
  int64_t delay_us = 0;
  int64_t cooldown_us = 0;
  std::vector<Notification> notifications;
};
struct CreateSink {
  ObjectPtr object;
  streams::SinkDefinition sink;
  int32_t partitions = -1;  // of its topic, when it must be made; -1: as the brokers say
};
struct DropObjects {
  std::vector<std::string> names;   // with CASCADE their dependents too, those first that nothing reads
  std::vector<std::string> absent;  // with IF EXISTS: those that are not there
};
// An empty name of a user is whoever asks.
struct ChangeOwner {
  std::vector<std::string> names;   // of objects
  std::vector<std::string> absent;  // as in DropObjects
  std::vector<std::string> from;    // users who lose what they own
  std::string to;
};
// ALTER ... PAUSE | RESUME
struct SetPaused {
  std::string name;
  bool is_paused = true;
};
// A query that is asked once: its rows in order, of which the first columns, those with `names`, are wanted.
struct SelectRows {
  struct Order {
    size_t column;
    columnar::SortOrder order;
    friend bool operator==(const Order&, const Order&) = default;
  };
  streams::PlanPtr plan;
  std::vector<std::string> names;  // two columns may have one name
  std::vector<Order> order;
  bool is_ordered = false;        // by the person: else any rows will do for LIMIT
  std::optional<uint64_t> limit;  // none: all rows
  uint64_t offset = 0;
  streams::ScanRange part = {};  // of the topic, when it reads one
};
// Rows for a table: of VALUES, or what `columns` make of the rows that a query gives. Both have all that the table declares.
struct InsertRows {
  enum class Kind : uint8_t { kInsert, kUpdate, kDelete };  // kDelete: the rows that go
  Kind kind = Kind::kInsert;
  ObjectPtr table;
  std::vector<std::vector<columnar::Value>> rows;
  std::optional<SelectRows> query = {};
  std::vector<columnar::ExpressionPtr> columns = {};
};
struct TextResult {  // EXPLAIN, SHOW
  std::string text;
  std::string about = {};                // of SHOW CREATE: the object
  std::vector<std::string> listed = {};  // of SHOW VIEWS and the like: the objects
};

struct Prepared {
  std::string tag;  // as PostgreSQL says it: "CREATE SOURCE", "DROP VIEW", "EXPLAIN"
  std::variant<SelectRows, CreateSource, CreateView, CreateMaterializedView, CreateAlert, DropObjects, TextResult, InsertRows,
               CreateSink, ChangeOwner, SetPaused>
      what;
  bool is_skipped = false;              // IF NOT EXISTS, IF EXISTS: there is nothing to do
  std::vector<std::string> reads = {};  // the objects that its query names, also under EXPLAIN
};

// What a text is about, before anything is known of what it names; as far as it can be read.
struct Outline {
  bool has_query = false;                 // there is a SELECT or an INSERT by itself, or a topic that is described
  std::vector<std::string> topics;        // relations that stand for topics: "topics.shop"
  std::vector<std::string> creates = {};  // the names in its CREATE statements
};
Outline outline_of(std::string_view text);

// Statements see the objects of `catalog` and of the statements before them; `catalog` becomes what it is after all of them. On
// an error it is unchanged.
// `parameters`: as SourceText has them. A query with parameters tells its columns and the types of these; it cannot be run.
// `now`: what now() says in queries that are asked once.
Result<std::vector<Prepared>> prepare(std::string_view text, Catalog& catalog, std::vector<columnar::Type>* parameters = nullptr,
                                      columnar::TimestampUs now = 0);

}  // namespace weir::sql
