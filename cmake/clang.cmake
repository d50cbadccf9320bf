# The toolchain file of the packages and the sanitizers: clang, with GCC's libstdc++ (docs/decisions/0001-compilers.md).
include(${CMAKE_CURRENT_LIST_DIR}/gcc.cmake)
set(CMAKE_CXX_COMPILER clang++-22)
set(CMAKE_CXX_FLAGS_INIT --gcc-install-dir=${WEIR_GCC_DIRECTORY})
