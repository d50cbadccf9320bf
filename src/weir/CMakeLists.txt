# Third-party libraries, module by module; everything else about a module is in FLOORS.
pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(IDN2 REQUIRED IMPORTED_TARGET libidn2)
pkg_check_modules(OPENSSL REQUIRED IMPORTED_TARGET openssl)
find_library(SNAPPY_LIBRARY snappy REQUIRED)
find_library(DEFLATE_LIBRARY deflate REQUIRED)
find_library(SIMDJSON_LIBRARY simdjson REQUIRED)
find_library(CCTZ_LIBRARY NAMES libcctz.a cctz REQUIRED)
find_library(RE2_LIBRARY NAMES libre2.a re2 REQUIRED)  # the archive: one library fewer to load at a start
pkg_check_modules(RE2 REQUIRED re2)
list(FILTER RE2_LINK_LIBRARIES INCLUDE REGEX absl)  # newer versions need Abseil
list(REMOVE_DUPLICATES RE2_LINK_LIBRARIES)
list(APPEND RE2_LIBRARY ${RE2_LINK_LIBRARIES})
find_library(UTF8PROC_LIBRARY NAMES libutf8proc.a REQUIRED)  # the archive: the Unicode version is fixed by the build
find_library(PROTOBUF_LIBRARY NAMES libprotobuf.a REQUIRED)  # the archive: only the parts in use are linked
find_file(PROTOBUF_PARSER_HEADER google/protobuf/compiler/parser.h REQUIRED)  # Debian has it in libprotoc-dev
find_package(ZLIB REQUIRED)
find_package(Boost 1.81 REQUIRED CONFIG)
find_library(BOOST_URL_LIBRARY NAMES libboost_url.a REQUIRED)  # the archive: no library to load at run time
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-cpp)
pkg_check_modules(EDIT REQUIRED IMPORTED_TARGET libedit)

weir_module_libraries(base PkgConfig::ISAL)
weir_module_libraries(runtime Threads::Threads Boost::headers)
weir_module_libraries(tls PkgConfig::OPENSSL ${RE2_LIBRARY})
weir_module_libraries(http ${BOOST_URL_LIBRARY})
weir_module_libraries(node PkgConfig::YAML)
weir_module_libraries(sqltest PkgConfig::YAML)
weir_module_libraries(shell PkgConfig::EDIT)
weir_module_libraries(alert PkgConfig::IDN2 ${CMAKE_DL_LIBS})  # libcurl is loaded at run time (alert/delivery/libcurl.h)
weir_module_libraries(auth PkgConfig::OPENSSL)
weir_module_libraries(codec PkgConfig::ISAL PkgConfig::LZ4 PkgConfig::ZSTD ${SNAPPY_LIBRARY} ${DEFLATE_LIBRARY} ${UTF8PROC_LIBRARY} ZLIB::ZLIB Boost::headers)
weir_module_libraries(schema ${PROTOBUF_LIBRARY} ${RE2_LIBRARY} Threads::Threads)
weir_module_libraries(coordinator ${RE2_LIBRARY} Threads::Threads)
weir_module_libraries(metadata ${RE2_LIBRARY})
weir_module_libraries(mirror ${RE2_LIBRARY})
weir_module_libraries(connect ${RE2_LIBRARY})
weir_module_libraries(columnar PkgConfig::OPENSSL ${SIMDJSON_LIBRARY} ${CCTZ_LIBRARY} ${RE2_LIBRARY} Threads::Threads)

# PostgreSQL's own parser: the oracle of ours, in tests only.
set(WEIR_TEST_LIBRARIES_sql pg_query)
# These tests need Kafka's jars, so the suite `peers` runs them.
set(WEIR_TEST_ARGUMENTS_protocol --gtest_filter=-Definitions.*)
set(WEIR_TEST_ARGUMENTS_security --gtest_filter=-AclPeer.*)
# These need RWF_NOWAIT, which overlayfs in a container lacks, so the tier `ci` runs them.
set(page_cache_tests PageCache.*:BadDay.a_file_is_sent_without_sendfile)
set(WEIR_TEST_ARGUMENTS_runtime --gtest_filter=-${page_cache_tests})
# The searches for planted bugs are part of the tests more_MODULE.
set(WEIR_TEST_ARGUMENTS_replication --gtest_filter=-ReplicasModel/PlantedBugs.*)
set(WEIR_TEST_ARGUMENTS_storage --gtest_filter=-CleanModel.planted_bugs_are_found:LogCrash.an_acknowledgement_before_the_sync_is_found)

include(protocol/generate.cmake)
include(${CMAKE_SOURCE_DIR}/cmake/web.cmake)

# The SQL files of the demos, and the shop page, are embedded in the program.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/demo/shop.sql ${CMAKE_SOURCE_DIR}/demo/sensors.sql)
file(READ ${CMAKE_SOURCE_DIR}/demo/sensors.sql WEIR_SENSORS_SQL)
file(READ ${CMAKE_SOURCE_DIR}/demo/shop.sql WEIR_SHOP_SQL)
set(storefront ${CMAKE_SOURCE_DIR}/demo/storefront)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${storefront}.sql ${storefront}.html)
file(READ ${storefront}.sql WEIR_STOREFRONT_SQL)
file(READ ${storefront}.html WEIR_STOREFRONT_PAGE)
set(WEIR_GENERATED_demo ${CMAKE_BINARY_DIR}/generated/demo/shop_sql.cc)
configure_file(demo/shop_sql.cc.in ${WEIR_GENERATED_demo} @ONLY)

weir_read_floors()
weir_finish_protocol()
weir_add_test(runtime_page_cache ci unit COMMAND weir_runtime_test --gtest_filter=${page_cache_tests})
# The tests of runtime have the coroutine canary at -O0. It also runs at the other levels of the build.
set(levels ${WEIR_FLAGS} ${WEIR_REDUCED_LEVELS})
list(FILTER levels INCLUDE REGEX "^-O[^0]")
foreach(level ${levels})
  string(REPLACE - _ name canary${level})
  add_executable(weir_${name}_test runtime/coroutine_canary_test.cc)
  target_compile_options(weir_${name}_test PRIVATE ${level})
  target_link_libraries(weir_${name}_test PRIVATE weir_runtime GTest::gtest_main)
  weir_add_test(${name} quick unit COMMAND weir_${name}_test)
endforeach()
foreach(module cli engine node raft replication storage)
  weir_add_test(more_${module} ${WEIR_REPETITIONS} unit ENVIRONMENT WEIR_ROBUST_ROUNDS=1 COMMAND weir_${module}_test)
endforeach()

# Each shares a name in an anonymous namespace with another test of its module.
set_source_files_properties(runtime/real/network_test.cc storage/log_swap_test.cc storage/read_committed_test.cc
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# The commit goes into one small file, which is compiled by itself: a new commit compiles nothing else.
set(WEIR_COMMIT_DIR ${CMAKE_BINARY_DIR}/generated/commit)
add_custom_target(weir_commit BYPRODUCTS ${WEIR_COMMIT_DIR}/weir/node/commit.h
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DOUT=${WEIR_COMMIT_DIR}/weir/node/commit.h -P ${CMAKE_SOURCE_DIR}/cmake/commit.cmake)
add_dependencies(weir_node weir_commit)
set_source_files_properties(node/version.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON INCLUDE_DIRECTORIES ${WEIR_COMMIT_DIR})

# The program. It is left in the top of the build folder: build/release/weir.
file(GLOB WEIR_MAIN CONFIGURE_DEPENDS cli/main.cc)
if(WEIR_MAIN)
  add_executable(weir ${WEIR_MAIN})
  weir_link_module(weir cli)
  weir_add_training(weir)
  # Dropping unused code and grouping the static initializers reduces the pages that a start touches.
  target_link_options(weir PRIVATE LINKER:--gc-sections $<$<BOOL:${LLD}>:LINKER:-z,keep-text-section-prefix>)
  if(WEIR_JEMALLOC)
    pkg_check_modules(JEMALLOC REQUIRED IMPORTED_TARGET jemalloc)
    target_link_libraries(weir PRIVATE PkgConfig::JEMALLOC)
  endif()
  set_target_properties(weir PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endif()
