// Executes TEST ALERT, and remembers the latest tests so that they can be listed with the firings.
//
// Owner: Engine, on its shard.
#pragma once

#include <string>
#include <vector>

#include "weir/alert/delivery/sender.h"
#include "weir/engine/catalog/privileges.h"
#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/request.h"

namespace weir::engine {

columnar::Schema alert_test_columns();

class AlertTester {
 public:
  static constexpr size_t kRememberedMax = 100;

  AlertTester(EngineContext& context, const ObjectStore& store, Privileges& privileges, CurrentReads deployment)
      : context_(context),
        store_(store),
        privileges_(privileges),
        deployment_(deployment),
        sender_(context.env, context.options.sender) {}

  // The caller of `request` has been authorized. A failed delivery is a row of the result, not an error.
  Task<Result<StatementResult>> run(const sql::TestAlert* test, Request* request);
  // The tests that `caller` may see: its own, or all if it is unrestricted.
  std::vector<const alert::Firing*> visible_to(const auth::Caller& caller) const;

 private:
  struct Remembered {
    std::string user;
    alert::Firing firing;
  };
  alert::Firing sample_firing(const sql::TestAlert& test, const alert::Definition& definition, bool may_read) const;

  EngineContext& context_;
  const ObjectStore& store_;
  Privileges& privileges_;
  const CurrentReads deployment_;
  alert::Sender sender_;
  std::vector<Remembered> tests_;  // oldest first
};

}  // namespace weir::engine
