# Profile-guided optimization (docs/decisions/0109-profile-guided-packages.md). Only the targets that packaging/profile/train
# exercises take part, so the presets `instrumented` and `package` share all other objects in the compiler cache.
option(WEIR_PROFILE_GENERATE "instrument the data paths" OFF)
set(WEIR_PROFILE_USE "" CACHE FILEPATH "the profile with which the data paths are optimized")

set(WEIR_PROFILED_TARGETS base runtime record protocol_optimized storage replication server_optimized columnar streams)
list(TRANSFORM WEIR_PROFILED_TARGETS PREPEND weir_)

if(WEIR_PROFILE_GENERATE)
  set(WEIR_PROFILE_FLAGS -fprofile-generate)
  add_link_options(-fprofile-generate)
elseif(WEIR_PROFILE_USE)
  if(NOT EXISTS "${WEIR_PROFILE_USE}")
    message(FATAL_ERROR "${WEIR_PROFILE_USE} does not exist; run ./dev build package, or configure with -DWEIR_PROFILE_USE=")
  endif()
  # A new profile changes the command lines, so that the objects are compiled again.
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${WEIR_PROFILE_USE}")
  file(SHA256 "${WEIR_PROFILE_USE}" checksum)
  set(WEIR_PROFILE_FLAGS "-fprofile-use=${WEIR_PROFILE_USE}" -DWEIR_PROFILE_${checksum} -Wno-error=backend-plugin)
  # A branch that is rare in training can be frequent for a user, so it is not optimized for size.
  list(APPEND WEIR_PROFILE_FLAGS "SHELL:-mllvm -pgso=false")
endif()

function(weir_apply_profile target)
  if(WEIR_PROFILE_FLAGS AND target IN_LIST WEIR_PROFILED_TARGETS)
    # By default, a profile names a function with internal linkage by the path of its batch, which contains the preset.
    target_compile_options(${target} PRIVATE ${WEIR_PROFILE_FLAGS} "SHELL:-mllvm -static-func-full-module-prefix=false")
    set_property(GLOBAL APPEND PROPERTY WEIR_OBJECTS_PROFILED $<TARGET_OBJECTS:${target}>)
  endif()
endfunction()

# The target `weir_profile` writes weir.profdata. It trains again only if an instrumented object or the workload has changed.
function(weir_add_training program)
  if(NOT WEIR_PROFILE_GENERATE)
    return()
  endif()
  get_property(objects GLOBAL PROPERTY WEIR_OBJECTS_PROFILED)
  set(workload ${CMAKE_SOURCE_DIR}/packaging/profile)
  set(profile ${CMAKE_BINARY_DIR}/weir.profdata)
  add_custom_command(OUTPUT ${profile} COMMAND ${workload}/train $<TARGET_FILE:${program}> ${profile}
    DEPENDS ${objects} ${workload}/train ${workload}/views.sql VERBATIM)
  add_custom_target(weir_profile DEPENDS ${profile})
  add_dependencies(weir_profile ${program})
endfunction()
