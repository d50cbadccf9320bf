# The toolchain file of the presets that cross-compile for ARM64. ./dev fills build/sysroot-arm64 and build/gcc-arm64.
# clang compiles them, because it needs no cross-compiler to be installed.
include(${CMAKE_CURRENT_LIST_DIR}/clang.cmake)
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_CXX_COMPILER_TARGET aarch64-linux-gnu)
set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)

cmake_path(SET CMAKE_SYSROOT NORMALIZE ${CMAKE_CURRENT_LIST_DIR}/../build/sysroot-arm64)
cmake_path(SET cxx_library NORMALIZE ${CMAKE_CURRENT_LIST_DIR}/../build/gcc-arm64/lib/gcc)
file(GLOB cxx_library ${cxx_library}/*/*)
if(NOT EXISTS ${CMAKE_SYSROOT}/usr/include OR NOT cxx_library)
  message(FATAL_ERROR "The libraries for ARM64 are missing: build with './dev build release-arm64' or './dev package --arch arm64'")
endif()
set(CMAKE_CXX_FLAGS_INIT --gcc-install-dir=${cxx_library})
set(CMAKE_EXE_LINKER_FLAGS_INIT "-fuse-ld=lld -Wl,-rpath,${cxx_library}")  # the host's ld links only for the host
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_SYSROOT_DIR} ${CMAKE_SYSROOT})
set(ENV{PKG_CONFIG_LIBDIR} ${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu/pkgconfig:${CMAKE_SYSROOT}/usr/share/pkgconfig)
unset(ENV{PKG_CONFIG_PATH})
