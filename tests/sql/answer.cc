// Answers queries over what a file of SQL makes, for tests/sql/random to compare with PostgreSQL:  weir_answer TABLES < QUERIES
//
// Queries and answers end with a zero byte. An answer is a line a row, as psql -At prints it, or "error: " and a sentence.
#include <iostream>
#include <string>

#include "weir/engine/local_queries_test.h"

int main(int count, char** arguments) {
  if (count != 2) {
    std::cerr << "usage: weir_answer TABLES < QUERIES\n";
    return 2;
  }
  weir::engine::LocalQueries queries(arguments[1]);
  for (std::string query; std::getline(std::cin, query, '\0');) {
    std::cout << queries.execute(query) << '\0' << std::flush;
  }
  return 0;
}
