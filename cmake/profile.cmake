# Profile-guided optimization (docs/decisions/0109-profile-guided-packages.md). Only the targets that packaging/profile/train
# exercises take part, so the presets `instrumented` and `package` share all other objects in the compiler cache.
option(WEIR_PROFILE_GENERATE "instrument the data paths" OFF)
set(WEIR_PROFILE_USE "" CACHE PATH "the profile with which the data paths are optimized")

set(WEIR_PROFILED_TARGETS base runtime record protocol_optimized storage replication server_optimized columnar streams)
list(TRANSFORM WEIR_PROFILED_TARGETS PREPEND weir_)

# A profile is a directory with a file for each object. Without the build directory, the names are the same in both presets.
if(WEIR_PROFILE_GENERATE)
  set(WEIR_PROFILE_FLAGS -fprofile-generate=${CMAKE_BINARY_DIR}/counts -fprofile-prefix-path=${CMAKE_BINARY_DIR})
  add_link_options(-fprofile-generate)
elseif(WEIR_PROFILE_USE)
  file(GLOB counts CONFIGURE_DEPENDS "${WEIR_PROFILE_USE}/*.gcda")
  if(NOT counts)
    message(FATAL_ERROR "${WEIR_PROFILE_USE} is not a profile; run ./dev build package, or configure with -DWEIR_PROFILE_USE=")
  endif()
  # A new profile changes the command lines, so that the objects are compiled again.
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${WEIR_PROFILE_USE})
  set(checksum "")
  foreach(file ${counts})
    file(SHA256 ${file} file_checksum)
    string(SHA256 checksum ${checksum}${file_checksum})
  endforeach()
  set(WEIR_PROFILE_FLAGS "-fprofile-use=${WEIR_PROFILE_USE}" -fprofile-prefix-path=${CMAKE_BINARY_DIR} -DWEIR_PROFILE_${checksum})
  # Some of GCC's warnings depend on inlining, and so on a profile that differs between builds. The other presets check these files.
  list(APPEND WEIR_PROFILE_FLAGS -Wno-error)
  # The paths of generated files contain the preset. GCC reports that as changed source locations, and still uses the counts.
  list(APPEND WEIR_PROFILE_FLAGS -Wno-coverage-mismatch)
  # Threads increment the counters without synchronization.
  list(APPEND WEIR_PROFILE_FLAGS -fprofile-correction)
  # Code that is rare in training can be frequent for a user, so it is not optimized for size. The broker runs per request, and would
  # otherwise count as rare beside the SQL operators, which run per row.
  list(APPEND WEIR_PROFILE_FLAGS -fprofile-partial-training --param=hot-bb-count-fraction=1000000)
endif()

function(weir_apply_profile target)
  if(WEIR_PROFILE_FLAGS AND target IN_LIST WEIR_PROFILED_TARGETS)
    target_compile_options(${target} PRIVATE ${WEIR_PROFILE_FLAGS})
    set_property(GLOBAL APPEND PROPERTY WEIR_OBJECTS_PROFILED $<TARGET_OBJECTS:${target}>)
  endif()
endfunction()

# The target `weir_profile` writes the directory `profile`. It trains again only if an instrumented object or the workload has changed.
function(weir_add_training program)
  if(NOT WEIR_PROFILE_GENERATE)
    return()
  endif()
  get_property(objects GLOBAL PROPERTY WEIR_OBJECTS_PROFILED)
  set(workload ${CMAKE_SOURCE_DIR}/packaging/profile)
  set(profile ${CMAKE_BINARY_DIR}/profile)
  add_custom_command(OUTPUT ${profile} COMMAND ${workload}/train $<TARGET_FILE:${program}> ${profile}
    DEPENDS ${objects} ${workload}/train ${workload}/views.sql VERBATIM)
  add_custom_target(weir_profile DEPENDS ${profile})
  add_dependencies(weir_profile ${program})
endfunction()
