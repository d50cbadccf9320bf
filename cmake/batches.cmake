# Compiles the files of a target in batches (unity builds), so that headers are parsed and templates instantiated less often.
# Names in anonymous namespaces must therefore be unique within a module.
#
# The files are sorted by their paths within the module, and a new batch starts at each name below. A new file changes only its own
# batch, and the others stay in the compiler cache. Every preset has the same batches.
set(WEIR_CUTS_weir_cli mirror/)
set(WEIR_CUTS_weir_columnar functions/r)
set(WEIR_CUTS_weir_engine failover/ query/query_s)
set(WEIR_CUTS_weir_node_test tests/)
set(WEIR_CUTS_weir_protocol internal/s)
set(WEIR_CUTS_weir_sim broker group late)
set(WEIR_CUTS_weir_sql optimizer/ pg_catalog/)
set(WEIR_CUTS_weir_streams ops/ source/)
set(WEIR_BATCH_FILES_MAX 96)

# The files that are being edited, which are compiled singly. ./dev check writes the list.
set(list_file ${CMAKE_BINARY_DIR}/unbatched.txt)
file(APPEND ${list_file} "")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${list_file})
file(STRINGS ${list_file} WEIR_UNBATCHED)

function(weir_compile_in_batches target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${WEIR_UNITY} UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${target} SOURCES)
  list(FILTER sources INCLUDE REGEX "\\.cc$")
  foreach(source ${sources})
    cmake_path(ABSOLUTE_PATH source)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${CMAKE_SOURCE_DIR} OUTPUT_VARIABLE path)
    string(REGEX REPLACE "^(src/weir|tests|.*/generated/weir)/[a-z0-9]+/(.*)" "\\2" name ${path})
    set(batch 0)
    foreach(cut ${WEIR_CUTS_${target}})
      if(name STRGREATER_EQUAL cut)
        math(EXPR batch "${batch} + 1")
      endif()
    endforeach()
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${batch})
    if(path IN_LIST WEIR_UNBATCHED)
      set_source_files_properties(${source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
    endif()
    math(EXPR files_in_${batch} "0${files_in_${batch}} + 1")
    if(files_in_${batch} GREATER WEIR_BATCH_FILES_MAX)
      message(FATAL_ERROR "The batch of ${path} has more than ${WEIR_BATCH_FILES_MAX} files: "
        "add a name to WEIR_CUTS_${target} in cmake/batches.cmake")
    endif()
  endforeach()
endfunction()
