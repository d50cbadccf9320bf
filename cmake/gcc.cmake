# The toolchain file of the presets that GCC compiles.
execute_process(COMMAND ${CMAKE_CURRENT_LIST_DIR}/find-gcc OUTPUT_VARIABLE WEIR_GCC OUTPUT_STRIP_TRAILING_WHITESPACE)
if(NOT WEIR_GCC)
  message(FATAL_ERROR "Weir needs GCC 16 or newer, as g++ or g++-16 in PATH: see docs/installation.md")
endif()
set(CMAKE_CXX_COMPILER ${WEIR_GCC})

# conda-forge's GCC has its own system directories. ccache makes the option a relative path, so clones at different depths would not
# share objects if it were always given.
execute_process(COMMAND ${WEIR_GCC} -print-sysroot OUTPUT_VARIABLE sysroot OUTPUT_STRIP_TRAILING_WHITESPACE)
if(NOT sysroot MATCHES "^/?$")
  set(CMAKE_CXX_FLAGS_INIT --sysroot=/)
endif()

# A GCC outside the system's directories has a newer libstdc++ than the one that the loader finds.
execute_process(COMMAND ${WEIR_GCC} -print-file-name=libstdc++.so.6 OUTPUT_VARIABLE WEIR_GCC_RUNTIME OUTPUT_STRIP_TRAILING_WHITESPACE)
file(REAL_PATH ${WEIR_GCC_RUNTIME} WEIR_GCC_RUNTIME)
cmake_path(GET WEIR_GCC_RUNTIME PARENT_PATH WEIR_GCC_RUNTIME)
set(CMAKE_EXE_LINKER_FLAGS_INIT -Wl,-rpath,${WEIR_GCC_RUNTIME})

# The directory from which clang takes this GCC's libstdc++.
execute_process(COMMAND ${WEIR_GCC} -print-libgcc-file-name OUTPUT_VARIABLE WEIR_GCC_DIRECTORY OUTPUT_STRIP_TRAILING_WHITESPACE)
cmake_path(GET WEIR_GCC_DIRECTORY PARENT_PATH WEIR_GCC_DIRECTORY)
cmake_path(NORMAL_PATH WEIR_GCC_DIRECTORY)
