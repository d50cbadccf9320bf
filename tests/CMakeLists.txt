# Tests that are programs of their own; unit tests lie beside the code.
foreach(folder sim fuzz golden crash bench cli sql alert monitoring process released streaming)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
