# The files that are optimized less, to shorten the build (docs/decisions/0042-optimization-levels.md). A level applies only if the
# preset has it in WEIR_REDUCED_LEVELS. All other files have the level of the preset.
#
# weir_optimize(<module> <level> [<other level> <name>...]): the named files have the other level. A name is a regular expression
# for a path within the module, without ".cc". A name that matches no file is an error, so a moved file cannot lose its level.
macro(weir_optimize module)
  set(WEIR_LEVELS_${module} ${ARGN})
endmacro()

weir_optimize(protocol -Og -O2
  decode describe encode equal frame frame_writer metadata_codec random records response_errors versioned weir/mirror_state
  produce fetch request_header response_header registry)
weir_optimize(client -Og -O2 cluster[a-z_]* consumer[a-z_]* fetch[a-z_]* partition[a-z_]* produce[a-z_]* reaction[a-z_]* replay[a-z_]*)
weir_optimize(server -Og -O2 [a-z_]+ quota/.* handlers/00_produce handlers/01_fetch)
weir_optimize(node -O0 -Og auth/.* http/.* sql/.* loopback_transport)
weir_optimize(engine -Og -O2 map_steps query/query_rows query/served_views query/view_reading
  query/query_service_writes table/conditional_producer table/key_locks table/keyed_write table/table_records table/table_writer[a-z_]*)
weir_optimize(pgwire -Og -O2 connection extended messages plan_cache results session types copy/copy_splitter copy/copy_reader)
weir_optimize(cli -O0 -O2 consume[a-z_]* format[a-z_]* input_[a-z_]* line_[a-z_]* produce[a-z_]* record_[a-z_]* dump/.*)
weir_optimize(connect -Og -O2
  source_task source_connector file/file_source file/record_reader file/record_splitter
  cdc/change_recorder cdc/events cdc/row_counts cdc/snapshot cdc/stale_keys cdc/values cdc/mysql/binlog_decoder cdc/mysql/mysql_types
  cdc/postgres/change_decoder cdc/postgres/pgoutput cdc/postgres/table_reader
  sink/net_changes sink/source_offsets postgres_sink/write_statements)
weir_optimize(lake -Og -O2
  parquet/parquet_column parquet/parquet_chunk_reader parquet/parquet_encodings parquet/parquet_schema
  iceberg/data_files iceberg/position_deletes)
weir_optimize(postgres -Og -O2 connection replication)
weir_optimize(mysql -Og -O2 binlog connection values)
weir_optimize(endpoints -Og -O2 arguments handler runner)
weir_optimize(admin -Og)
weir_optimize(command -O0)
weir_optimize(oauth -O0)
weir_optimize(sqltest -O0)
weir_optimize(console -Og -O0 admin/.*)
foreach(module backup chain coordinator demo metadata mirror placement raft registry s3 schema shell sql tier)
  weir_optimize(${module} -Og)
endforeach()

function(weir_set_level target level)
  if(level AND level IN_LIST WEIR_REDUCED_LEVELS)
    target_compile_options(${target} PRIVATE ${level})
    # Line tables take time. Profiles need them on the data paths, and the reports of sanitizers everywhere.
    if(NOT WEIR_SANITIZE)
      target_compile_options(${target} PRIVATE -g0)
    endif()
  else()
    set(level -O2)
  endif()
  if(WEIR_FUZZ)
    target_compile_options(${target} PRIVATE -fsanitize=fuzzer-no-link)
  endif()
  weir_apply_profile(${target})
  set_property(GLOBAL APPEND PROPERTY WEIR_OBJECTS${level} $<TARGET_OBJECTS:${target}>)
endfunction()

# In the list `sources_name`, replaces the files that have the module's other level by an object library.
function(weir_split_by_level module sources_name)
  set(names ${WEIR_LEVELS_${module}})
  list(POP_FRONT names module_level level)
  if(NOT level)
    return()
  endif()
  set(matching)
  set(remaining ${${sources_name}})
  foreach(name ${names})
    set(regex "/weir/${module}/${name}\\.cc$")
    set(files ${remaining})
    list(FILTER files INCLUDE REGEX ${regex})
    if(NOT files)
      message(FATAL_ERROR "No file of the module ${module} matches the name ${name}: correct it in cmake/optimization.cmake")
    endif()
    list(APPEND matching ${files})
    list(REMOVE_ITEM remaining ${files})
  endforeach()
  list(SORT matching)
  set(target weir_${module}_optimized)
  add_library(${target} OBJECT ${matching})
  target_include_directories(${target} PRIVATE $<TARGET_PROPERTY:weir_${module},INCLUDE_DIRECTORIES>)
  target_compile_definitions(${target} PRIVATE $<TARGET_PROPERTY:weir_${module},COMPILE_DEFINITIONS>)
  weir_set_level(${target} ${level})
  weir_compile_in_batches(${target})
  add_dependencies(${target} weir_wire_sources)
  set(${sources_name} ${remaining} $<TARGET_OBJECTS:${target}> PARENT_SCOPE)
endfunction()

# Links the program with a module and its dependencies. The linker keeps the first copy of each inline function and template
# instance, so the fastest copies must come first. Otherwise the libraries would call the unoptimized copies of a test.
function(weir_link_module program module)
  get_property(profiled GLOBAL PROPERTY WEIR_OBJECTS_PROFILED)
  get_property(fast GLOBAL PROPERTY WEIR_OBJECTS-O2)
  get_property(medium GLOBAL PROPERTY WEIR_OBJECTS-Og)
  get_property(modules GLOBAL PROPERTY WEIR_MODULES_OF_${module})
  list(JOIN modules | modules)
  set(objects ${profiled} ${fast} ${medium})
  list(FILTER objects INCLUDE REGEX ":weir_(${modules})(_optimized)?>$")
  target_sources(${program} PRIVATE ${objects})
  target_link_libraries(${program} PRIVATE weir_${module})
endfunction()
